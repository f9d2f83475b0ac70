package luaapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine"
	"luavs/engine/model"
	"luavs/engine/vrrp"
	"luavs/ipvs"
	"luavs/luaapi/args"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/script"
	"luavs/luaapi/internal/undo"
	"luavs/luaapi/internal/work"
	"luavs/luaapi/notify"
	"luavs/luaapi/object"
	"luavs/luaapi/vm"
)

// maxWaiting is how many events of one server may wait for its handlers.
const maxWaiting = 256

// policyEvents concern the whole policy, serviceEvents one of its virtual servers, vipEvents a vrrp or an
// announce.
var (
	vipEvents    = []string{vrrp.Master, vrrp.Backup, vrrp.Unfit, vrrp.Fit}
	policyEvents = []string{
		string(engine.EventStart), string(engine.EventReload), string(engine.EventStop),
		string(engine.EventIsolated), string(engine.EventConnected),
	}
	serviceEvents = []string{
		string(engine.EventUp), string(engine.EventDown),
		string(model.EventSuspect), string(model.EventTrusted),
		string(engine.EventChange), string(engine.EventDrift),
		string(engine.EventQuorumLost), string(engine.EventQuorumGained), string(engine.EventQuorumFound),
		string(engine.EventAdded), string(engine.EventRemoved), string(engine.EventDrained),
		string(model.EventProblem), string(model.EventResolved),
	}
)

// handler is a Lua function that is called for some kinds of event.
type handler struct {
	kinds    []engine.EventKind
	f        *lua.LFunction
	service  *ipvs.ServiceKey // only events of this service; nil for all
	vip      string           // only events of this one; empty for all
	at       host.Position
	canceled atomic.Bool
}

// String names the handler in messages.
func (h *handler) String() string {
	var quoted []string
	for _, kind := range h.kinds {
		quoted = append(quoted, strconv.Quote(string(kind)))
	}
	events := strings.Join(quoted, ", ")
	if len(h.kinds) > 1 {
		events = "{ " + events + " }"
	}
	return fmt.Sprintf("on(%s) at %s", events, h.at)
}

// workFor describes a call of the handler.
func (h *handler) workFor(e engine.Event) model.Work {
	return work.At(model.WorkHandler, h.at, fmt.Sprintf("%s of %s", e.Kind, subjectName(e)))
}

func handlerClass() *object.Class[*handler] {
	return &object.Class[*handler]{
		Name: "handler",
		Methods: map[string]func(*lua.LState, *handler) int{
			"cancel": func(L *lua.LState, h *handler) int {
				if !h.canceled.Swap(true) {
					vm.Of(L).Undo().Add(func() { h.canceled.Store(false) })
				}
				return 0
			},
		},
		Print: (*handler).String,
	}
}

// on implements on(EVENT, f) and on({ EVENT, ... }, f).
func (ld *loader) on(L *lua.LState) int {
	ld.rt.RequireLoading(L, "on")
	h := &handler{at: host.Here(L)}
	L.Push(ld.rt.objects.handlers.Object(L, h))
	kinds, err := readEvents(L, L.Get(1))
	f, ok := L.Get(2).(*lua.LFunction)
	switch {
	case err != nil:
		ld.rt.ReportMisuse(L, "on: %v", err)
	case !ok:
		ld.rt.ReportMisuse(L, "on: want a function as the second argument, got %s", args.Show(L.Get(2)))
	default:
		h.kinds, h.f = kinds, f
		ld.addHandler(h)
	}
	return 1
}

// readEvents reads the first argument of on: the name of an event, or a list of them.
func readEvents(L *lua.LState, v lua.LValue) (kinds []engine.EventKind, err error) {
	names := []lua.LValue{v}
	if list, isList := v.(*lua.LTable); isList && list.Len() > 0 {
		f := args.Table(L, list, "on")
		names = f.List()
		if mistakes := f.Done(); len(mistakes) > 0 {
			return nil, errors.New(args.Join(mistakes))
		}
	}
	for _, name := range names {
		kind, err := readEvent(name)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	return kinds, nil
}

func readEvent(v lua.LValue) (engine.EventKind, error) {
	name, isText := v.(lua.LString)
	if !isText {
		return "", fmt.Errorf(`want an event name or a list of them as the first argument, as in on("down", f), got %s`, args.Show(v))
	}
	events := slices.Concat(policyEvents, serviceEvents, vipEvents)
	if !slices.Contains(events, string(name)) {
		advice := cmp.Or(counterpart(string(name), events), args.Hint(string(name), events))
		return "", fmt.Errorf("unknown event %s%s; known events: %s", args.Show(name), advice, strings.Join(events, ", "))
	}
	return engine.EventKind(name), nil
}

func (ld *loader) addHandler(h *handler) {
	ld.rt.VM.Hold(h, h.f)
	for _, kind := range h.kinds {
		undo.SaveEntry(ld.undo(), ld.handlers, kind)
		ld.handlers[kind] = append(ld.handlers[kind], h)
	}
}

// readHandlers reads the field on of a virtual server.
func (ld *loader) readHandlers(f *args.Fields, at host.Position, key ipvs.ServiceKey) {
	on := f.Sub("on")
	if on == nil {
		return
	}
	for _, kind := range serviceEvents {
		if h := on.Func(kind); h != nil {
			ld.addHandler(&handler{kinds: []engine.EventKind{engine.EventKind(kind)}, f: h, service: &key, at: at})
		}
	}
}

// A dispatcher calls the policy's handlers. Handlers for events of one server run one
// after another, in the order of the events; those of different servers run
// concurrently. It owns the waiting events.
type dispatcher struct {
	rt        *runtime
	handlers  map[engine.EventKind][]*handler
	others    []script.Handler // of windows and of file.watch, which only [dispatcher.TakeOver] needs
	notifiers []*notify.Notifier
	tasks     sync.WaitGroup
	unrun     []string // the fingerprints of the handlers for start that came with a reload; only the engine's loop uses it

	mu     sync.Mutex
	closed bool
	queues map[queueKey][]*queuedEvent // waiting events; a key exists while handlers run for it
	cut    map[string]bool             // the vrrp and announce whose handlers the end of the policy has cancelled
}

// A queuedEvent waits for the handlers of earlier events.
type queuedEvent struct {
	engine.Event
	pending *work.Item // nil if the policy has no handler for it
}

// queueKey identifies what an event is about: a server, a virtual server or the
// policy. Events with the same key are handled in order.
type queueKey struct {
	service ipvs.ServiceKey
	server  netip.AddrPort
	vip     string
}

func queueOf(e engine.Event) queueKey {
	key := queueKey{vip: e.VIP}
	if e.Service != nil {
		key.service = e.Service.Spec.ServiceKey
	}
	if e.Server != nil {
		key.server = e.Server.Destination.Addr
	}
	return key
}

// Hears implements [engine.Observer].
func (d *dispatcher) Hears(kind engine.EventKind, of ipvs.ServiceKey) bool {
	return len(d.handlersFor(kind, of)) > 0 || d.rt.mustEndRepairs(kind)
}

// Observe implements [engine.Observer].
func (d *dispatcher) Observe(e engine.Event) {
	key := queueOf(e)
	if len(d.handlersFor(e.Kind, key.service)) == 0 && !d.rt.mustEndRepairs(e.Kind) {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	waiting, running := d.queues[key]
	switch {
	case d.closed:
		d.noteCut(e)
	case !running:
		d.queues[key] = nil
		d.tasks.Go(func() { d.runQueue(key, e) })
	case len(waiting) == maxWaiting:
		d.rt.Log().Error("event dropped; the handlers of earlier events are too slow",
			"event", e.Kind, "of", subjectName(e), "waiting", maxWaiting)
	default:
		d.queues[key] = append(waiting, d.newQueued(key, e))
	}
}

// newQueued lists an event as the pending work of its first handler.
func (d *dispatcher) newQueued(key queueKey, e engine.Event) *queuedEvent {
	q := &queuedEvent{Event: e}
	if handlers := d.handlersFor(e.Kind, key.service); len(handlers) > 0 {
		q.pending = d.rt.Work.Expect(handlers[0].workFor(e), func() { d.drop(key, q) })
	}
	return q
}

// drop removes an event from its queue, unless its handlers have started.
func (d *dispatcher) drop(key queueKey, q *queuedEvent) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if i := slices.Index(d.queues[key], q); i >= 0 {
		d.queues[key] = slices.Delete(d.queues[key], i, i+1)
		q.pending.End()
	}
}

// wait drops further events, and waits for the handlers that run.
func (d *dispatcher) wait() {
	d.mu.Lock()
	d.closed = true
	d.mu.Unlock()
	d.tasks.Wait()
}

// handlersFor returns the handlers for a kind of event of a virtual server, or of the
// policy, in the order of the file.
func (d *dispatcher) handlersFor(kind engine.EventKind, of ipvs.ServiceKey) []*handler {
	var found []*handler
	for _, h := range d.handlers[kind] {
		if !h.canceled.Load() && (h.service == nil || *h.service == of) {
			found = append(found, h)
		}
	}
	return found
}

// runQueue runs the handlers of an event, and then those of the events that wait behind it.
func (d *dispatcher) runQueue(key queueKey, e engine.Event) {
	for ok := true; ok; e, ok = d.next(key) {
		d.run(context.Background(), e)
	}
}

// run runs the handlers of an event, one after another.
func (d *dispatcher) run(ctx context.Context, e engine.Event) {
	if d.rt.mustEndRepairs(e.Kind) {
		d.rt.endRepairs(ctx)
	}
	for _, h := range d.handlersFor(e.Kind, queueOf(e).service) {
		if h.vip != "" && h.vip != e.VIP {
			continue
		}
		o := &eventObject{rt: d.rt, event: e}
		call, item := d.rt.Work.Start(ctx, h.workFor(e))
		err := d.rt.VM.Do(call, func(L *lua.LState) error {
			_, err := vm.Call(L, h.f, d.rt.objects.events.Object(L, o))
			return o.explain(err)
		})
		item.End()
		if err != nil && d.rt.Handle.Over() {
			d.mu.Lock()
			d.noteCut(e)
			d.mu.Unlock()
		}
		d.rt.LogResult(h.String, err)
	}
}

// noteCut remembers that the handlers of an event did not run to their end. The caller has the lock.
func (d *dispatcher) noteCut(e engine.Event) {
	if d.cut == nil {
		d.cut = map[string]bool{}
	}
	d.cut[e.VIP] = true
}

// hasHandled reports whether the handlers of a vrrp or an announce have all run to their end.
func (d *dispatcher) hasHandled(vip string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	_, running := d.queues[queueKey{vip: vip}]
	return !running && !d.cut[vip]
}

// next removes and returns the oldest waiting event; false if there is none.
func (d *dispatcher) next(key queueKey) (engine.Event, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	waiting := d.queues[key]
	if len(waiting) == 0 {
		delete(d.queues, key)
		return engine.Event{}, false
	}
	d.queues[key] = waiting[1:]
	waiting[0].pending.End()
	return waiting[0].Event, true
}

func subjectName(e engine.Event) string {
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
