package policy

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/alertlib"
	"luavs/luaapi/modules/joblib"
)

// A dispatcher receives the events of the engine and calls the policy's handlers, each in its [work.Lane].
type dispatcher struct {
	rt        *runtime
	handlers  map[model.EventKind][]*handler
	notifiers []*alertlib.Notifier

	// otherHandlers are the handlers of windows and of file.watch. The dispatcher does not call them, but
	// [dispatcher.TakeOver] carries their errors across a reload.
	otherHandlers []callback.Handler

	// skippedStarts holds the code hashes of the handlers for start that a reload has added, and that have therefore
	// never run. Only the goroutine of the engine's loop uses it.
	skippedStarts []string

	// latest has the last [occurrence] for the [eventSubject] of each VIP and quorum.
	latest sync.Map
}

// Hears implements [model.Observer].
func (d *dispatcher) Hears(kind model.EventKind, service ipvs.ServiceKey) bool {
	return len(d.handlersFor(kind, service)) > 0 || d.followsQuorum(kind, service)
}

// Observe implements [model.Observer]. It never waits for a handler.
func (d *dispatcher) Observe(e model.Event) {
	d.noteLatest(e)
	for _, l := range d.lanesFor(e) {
		isQueued := d.rt.Work.Enqueue(l, e)
		if !isQueued {
			d.rt.Log().Error("event dropped; the handlers of earlier events are too slow",
				"event", e.Kind, "of", subjectName(e), "waiting", work.MaxWaiting)
		}
	}
}

// lanesFor returns the lanes that have work to do for an event.
func (d *dispatcher) lanesFor(e model.Event) (lanes []work.Lane) {
	subject := subjectOf(e)
	add := func(library string) {
		l := work.Lane{Service: subject.service, Server: subject.server, VIP: subject.vip, Topic: work.TopicOf(e.Kind), Library: library}
		if !slices.Contains(lanes, l) {
			lanes = append(lanes, l)
		}
	}
	for _, h := range d.handlersFor(e.Kind, subject.service) {
		add(h.library())
	}
	return lanes
}

// Describe implements [work.Handlers]. A waiting event is listed under its first handler.
func (d *dispatcher) Describe(l work.Lane, e model.Event) model.Work {
	handlers := d.handlersIn(l, e.Kind)
	if len(handlers) == 0 {
		return work.Unlisted()
	}
	return d.workFor(handlers[0], e)
}

// WarnOfWait implements [work.Handlers].
func (d *dispatcher) WarnOfWait(e model.Event) {
	d.rt.Log().Warn("event is waiting for an earlier handler", "event", e.Kind, "of", subjectName(e),
		"fix", "find that handler with luavs jobs, and move its long work into spawn or a job")
}

// handlersFor returns the handlers for a kind of event, in the order of their registration. For an event that concerns
// no virtual server, service is the zero key.
func (d *dispatcher) handlersFor(kind model.EventKind, service ipvs.ServiceKey) []*handler {
	var found []*handler
	for _, h := range d.handlers[kind] {
		coversService := h.service == nil || *h.service == service
		if coversService && !h.canceled.Load() {
			found = append(found, h)
		}
	}
	return found
}

// handlersIn returns the handlers that run in a lane for a kind of event, in the order of their registration.
func (d *dispatcher) handlersIn(l work.Lane, kind model.EventKind) []*handler {
	return slices.DeleteFunc(d.handlersFor(kind, l.Service), func(h *handler) bool {
		isForOtherVIP := h.vip != "" && h.vip != l.VIP
		return isForOtherVIP || h.library() != l.Library
	})
}

// runNow calls all handlers of an event without queueing it, and waits for them.
func (d *dispatcher) runNow(ctx context.Context, e model.Event) {
	var running sync.WaitGroup
	for _, l := range d.lanesFor(e) {
		running.Go(func() { d.Handle(ctx, l, e) })
	}
	running.Wait()
}

// Handle implements [work.Handlers]. An error in one handler does not stop the others.
func (d *dispatcher) Handle(ctx context.Context, l work.Lane, e model.Event) {
	if e.Retry != nil {
		e.Retry(ctx)
		return
	}
	handlers := d.handlersIn(l, e.Kind)
	if l.Topic == work.TopicSetUp {
		d.handleSetUp(ctx, handlers, e)
		return
	}
	for _, h := range handlers {
		// A new version has no entries, and so calls all handlers if the reload has interrupted this event.
		wasPostponed, isKnown := h.postponed.Load(e.VIP)
		if e.Repeat == model.RepeatPostponed && isKnown && wasPostponed != true {
			continue
		}
		mustWait := d.wouldDoubleWork(h, e)
		h.postponed.Store(e.VIP, mustWait)
		if mustWait {
			d.rt.Log().Info("master handler is postponed; earlier work is still running", "at", h.at.String(), "of", e.VIP,
				"fix", "to run it sooner, cancel that work on unfit, or move it to another master handler")
			continue
		}
		d.callAndRetry(ctx, l, h, e, retryPauses)
	}
}

// repeatedMaster returns the event master for a director that has stayed the master of a VIP.
func repeatedMaster(vip string, why model.Repeat) model.Event {
	return model.Event{Kind: vrrp.Master, At: time.Now(), Reason: string(why), VIP: vip, Repeat: why}
}

// runPostponed implements [vrrp.Spec.RunPostponed]. It waits for an idle lane, so that no later event is overtaken and
// none piles up. Work that a reload or a stop has ended does not count.
func (d *dispatcher) runPostponed(vip string) {
	e := repeatedMaster(vip, model.RepeatPostponed)
	for _, h := range d.handlersFor(e.Kind, ipvs.ServiceKey{}) {
		isPostponed, _ := h.postponed.Load(vip)
		isDue := isPostponed == true && !d.wouldDoubleWork(h, e)
		if isDue && !d.rt.Work.IsHandling(vip) && d.rt.isCurrent() && !d.rt.Work.IsStopping() {
			d.Observe(e)
		}
	}
}

// wouldDoubleWork reports whether an event repeats master although the handler's work has not been stopped, or a handler
// of fit or reload may have restarted it. The policy would cancel only the last copy, and the others would continue on a
// backup.
func (d *dispatcher) wouldDoubleWork(h *handler, e model.Event) bool {
	if e.Repeat == "" {
		return false
	}
	reloadHandlers := d.handlersIn(work.Lane{}, model.EventReload)
	return d.rt.Work.HasWorkOf(func(c work.Caller) bool {
		switch c.Event {
		case vrrp.Master:
			return c.Function == h.f && c.VIP == e.VIP
		case vrrp.Fit:
			return c.VIP == e.VIP
		case model.EventStart:
			return c.Function == h.f
		case model.EventReload:
			isCaller := func(other *handler) bool { return c.Function == other.f }
			return slices.ContainsFunc(reloadHandlers, isCaller)
		}
		return false
	})
}

// call runs one handler and records its result. It lists the handler as running work in the meantime, and returns that
// item if the handler has failed without being cancelled.
func (d *dispatcher) call(ctx context.Context, h *handler, e model.Event) (failed *work.Item) {
	subject := subjectOf(e)
	ctx = work.WithMandate(ctx, work.ForServer(subject.service, subject.server))
	ctx = work.WithCaller(ctx, callerOf(h, e))
	if e.Kind == model.EventUp || e.Kind == model.EventDown {
		ctx = callback.ForServer(ctx, fmt.Sprintf("%v in %v", subject.server, subject.service))
	}
	ctx = d.markOneOff(ctx, h, e)
	ctx, item := d.register(ctx, d.workFor(h, e))
	defer item.End()
	if !work.IsSetUp(ctx) {
		ctx = d.rt.ReportDropped(ctx, h.title)
	}

	event := &eventObject{rt: d.rt, event: e}
	err := d.rt.VM.Do(ctx, func(L *lua.LState) error {
		_, err := vm.Call(L, h.f, d.rt.objects.events.Object(L, event))
		return event.explain(err)
	})
	d.rt.LogRunResult(ctx, h.title, err)
	hasFailed := err != nil || misuse.LastDropped(ctx) != nil
	if hasFailed && ctx.Err() == nil {
		return item
	}
	return nil
}

func callerOf(h *handler, e model.Event) work.Caller {
	return work.Caller{Function: h.f, Event: e.Kind, VIP: e.VIP}
}

func (d *dispatcher) register(ctx context.Context, w model.Work) (context.Context, *work.Item) {
	if w.Origin.ID == "" {
		return d.rt.Work.Start(ctx, w)
	}
	return d.rt.Work.Begin(ctx, work.Run{Origin: w.Origin, IsReserved: true}, w)
}

// workFor describes a call of a handler for the list of running and pending work that operators can see.
func (d *dispatcher) workFor(h *handler, e model.Event) model.Work {
	w := work.At(model.WorkHandler, h.at, describeEvent(e))
	belongsToVersion := work.TopicOf(e.Kind) == work.TopicSetUp || e.Kind == model.EventStop
	if belongsToVersion {
		return w
	}
	library := h.library()
	w.Origin.ID = strings.TrimSpace(library + " " + w.About)
	if e.Kind == model.EventUp {
		// Every healthy server comes up at a start, which does not make up for the handler of a recovery.
		w.Origin.ID += " after " + e.Old.String()
	}
	// Shipped Lua and set-up code take up their work again by themselves, and an unfinished handler of a VIP runs again.
	w.Origin.NeedsWarning = library == "" && e.VIP == "" && !d.isSetUp(h.f)
	return w
}

// isSetUp implements [callback.Env.IsSetUp].
func (d *dispatcher) isSetUp(f *lua.LFunction) bool {
	isSame := func(h *handler) bool { return h.f == f }
	return slices.ContainsFunc(d.handlers[model.EventStart], isSame) && slices.ContainsFunc(d.handlers[model.EventReload], isSame)
}

// describeEvent names an event in messages, as in "down of 192.168.0.1:80".
func describeEvent(e model.Event) string {
	return fmt.Sprintf("%s of %s", e.Kind, subjectName(e))
}

// subjectName names the most specific thing that an event concerns.
func subjectName(e model.Event) string {
	switch {
	case e.VIP != "":
		return e.VIP
	case e.Server != nil:
		return e.Server.Destination.Addr.String()
	case e.Service != nil:
		return e.Service.Spec.ServiceKey.String()
	}
	return "the policy"
}

// remedyLibrary is the library of the handlers that are remedies.
const remedyLibrary = "remedy"

// library returns the field of a [work.Lane] for the handler. The files of one directory share a lane.
func (h *handler) library() string {
	file, isShipped := libraryFileOf(h.f)
	if !isShipped {
		return ""
	}
	name, _, _ := strings.Cut(file, ".")
	return name
}

// An eventSubject identifies what an event concerns: a real server, a virtual server or a VIP. The zero value stands
// for the whole policy.
type eventSubject struct {
	service ipvs.ServiceKey
	server  netip.AddrPort
	vip     string
}

// subjectOf returns what an event concerns.
func subjectOf(e model.Event) eventSubject {
	subject := eventSubject{vip: e.VIP}
	if e.Service != nil {
		subject.service = e.Service.Spec.ServiceKey
	}
	if e.Server != nil {
		subject.server = e.Server.Destination.Addr
	}
	return subject
}

// A handler for start or reload may be an endless loop, which cannot be told from a slow handler on which the next one
// depends. The next one therefore waits, but only for these times.
const (
	// idleSetUpPatience applies once the handler has called sleep or wait, as nearly all loops do.
	idleSetUpPatience = 3 * time.Second

	// setUpPatience leaves time for a call to reach its default timeout, and for a fall-back.
	setUpPatience = 10 * time.Second
)

// handleSetUp starts the handlers for start or reload in their order.
func (d *dispatcher) handleSetUp(ctx context.Context, handlers []*handler, e model.Event) {
	for i, h := range handlers {
		hasReturned := d.startSetUp(ctx, h, e)
		if !hasReturned && i+1 < len(handlers) {
			d.rt.Log().Info("set-up handler has not returned; starting the next one",
				"at", h.at.String(), "next", handlers[i+1].at.String(),
				"fix", "put steps that depend on each other into one handler")
		}
	}
}

// startSetUp starts a handler for start or reload, and returns when the next one may start.
func (d *dispatcher) startSetUp(ctx context.Context, h *handler, e model.Event) (hasReturned bool) {
	idled, done := make(chan struct{}), make(chan struct{})
	ctx = joblib.WithIdleWatcher(ctx, sync.OnceFunc(func() { close(idled) }))
	go func() {
		defer close(done)
		d.call(ctx, h, e)
	}()

	select {
	case <-done:
		return true
	case <-time.After(idleSetUpPatience):
	}
	select {
	case <-done:
		return true
	case <-idled:
	case <-time.After(setUpPatience - idleSetUpPatience):
	}
	return false
}

// A handler that has failed without any effect is called again, as long as the state that its event reports lasts.

// retryPauses come before the repetitions.
var retryPauses = []time.Duration{5 * time.Second, 15 * time.Second, time.Minute}

var quorumEvents = []model.EventKind{model.EventQuorumLost, model.EventQuorumGained, model.EventQuorumFound}

// An occurrence tells the events of one VIP or quorum apart.
type occurrence struct {
	kind model.EventKind
	at   time.Time
}

// noteLatest ends the repetitions for the earlier events of the same VIP or quorum, and the programs of an earlier role.
func (d *dispatcher) noteLatest(e model.Event) {
	if work.IsRole(e.Kind) {
		d.rt.Work.NoteRole(e.VIP, e.Kind)
	}
	if e.VIP != "" || slices.Contains(quorumEvents, e.Kind) {
		d.latest.Store(subjectOf(e), occurrence{e.Kind, e.At})
	}
}

// followsQuorum reports whether an event can outdate that of a handler, and so is needed even if it has none itself.
func (d *dispatcher) followsQuorum(kind model.EventKind, service ipvs.ServiceKey) bool {
	isHandled := func(k model.EventKind) bool { return len(d.handlersFor(k, service)) > 0 }
	return slices.Contains(quorumEvents, kind) && slices.ContainsFunc(quorumEvents, isHandled)
}

// callAndRetry calls a handler, and calls it again after each of the pauses while it fails. The lane is free during a
// pause, but each call is in the lane, so that no later event overtakes it.
func (d *dispatcher) callAndRetry(ctx context.Context, l work.Lane, h *handler, e model.Event, pauses []time.Duration) {
	if e.VIP != "" {
		d.rt.Work.NoteCalled(e.VIP)
		defer d.rt.Work.NoteHandled(e.VIP)
	}
	failed := d.call(ctx, h, e)
	isRetried := work.IsRole(e.Kind) || slices.Contains(quorumEvents, e.Kind)
	if failed == nil || !isRetried || len(pauses) == 0 || l.Library != "" {
		return
	}

	retry := e
	retry.Retry = func(ctx context.Context) {
		if d.mayRetry(h, e, failed) {
			d.rt.Log().Info("calling a failed handler again", "in", h.title(), "of", subjectName(e))
			d.callAndRetry(ctx, l, h, e, pauses[1:])
		}
	}
	time.AfterFunc(pauses[0], func() {
		if d.mayRetry(h, e, failed) {
			d.rt.Work.Enqueue(l, retry)
		}
	})
}

// mayRetry reports whether the event still holds, and a second call would double neither an effect of the failed one nor
// a job or a task that it has left running.
func (d *dispatcher) mayRetry(h *handler, e model.Event, failed *work.Item) bool {
	latest, _ := d.latest.Load(subjectOf(e))
	isWanted := latest == occurrence{e.Kind, e.At} && !h.canceled.Load() && d.rt.isCurrent() && !d.rt.Work.IsStopping()
	isOfCall := func(c work.Caller) bool { return c == callerOf(h, e) }
	return isWanted && !failed.HasEffect() && !d.rt.Work.HasWorkOf(isOfCall)
}
