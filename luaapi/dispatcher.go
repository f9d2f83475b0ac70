package luaapi

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi/internal/script"
	"luavs/luaapi/internal/work"
	"luavs/luaapi/notify"
	"luavs/luaapi/vm"
)

// maxWaiting limits the events of one subject that wait for the handlers of an earlier event. Further events are
// dropped, so that slow handlers cannot exhaust the memory.
const maxWaiting = 256

// A dispatcher receives the events of the engine and calls the policy's handlers. Events with the same subject, such as
// one real server, are handled one at a time and in order. Events with different subjects are handled concurrently.
type dispatcher struct {
	rt        *runtime
	handlers  map[model.EventKind][]*handler
	notifiers []*notify.Notifier

	// otherHandlers are the handlers of windows and of file.watch. The dispatcher does not call them, but
	// [dispatcher.TakeOver] carries their errors across a reload.
	otherHandlers []script.Handler

	// skippedStarts holds the code hashes of the handlers for start that a reload has added, and that have therefore
	// never run. Only the goroutine of the engine's loop uses it.
	skippedStarts []string

	// tasks counts the goroutines that run handlers.
	tasks sync.WaitGroup

	// mu guards the fields below.
	mu     sync.Mutex
	closed bool

	// queues holds the waiting events. A subject has an entry, which may be empty, exactly while a goroutine is running
	// its handlers.
	queues map[eventSubject][]*queuedEvent

	// interruptedVIPs holds the names of the VIPs for which a handler was cancelled or skipped because the policy was
	// replaced or closed.
	interruptedVIPs map[string]bool
}

// A queuedEvent is an event that waits for the handlers of earlier events with the same subject.
type queuedEvent struct {
	model.Event

	// pending is the entry of the event in the list of pending work that operators can see. It is nil if the event has
	// no handler.
	pending *work.Item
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

// Hears implements [model.Observer]. The dispatcher also needs the events start and reload while an interrupted remedy
// has left servers drained, even without a handler, because [dispatcher.run] then releases those servers.
func (d *dispatcher) Hears(kind model.EventKind, service ipvs.ServiceKey) bool {
	return len(d.handlersFor(kind, service)) > 0 || d.rt.inheritsRepairs(kind)
}

// Observe implements [model.Observer]. It never waits for a handler.
func (d *dispatcher) Observe(e model.Event) {
	subject := subjectOf(e)
	if !d.Hears(e.Kind, subject.service) {
		return
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	waiting, isRunning := d.queues[subject]
	switch {
	case d.closed:
		d.markInterrupted(e)
	case !isRunning:
		// The empty entry records that a goroutine is running, so that further events are queued.
		d.queues[subject] = nil
		d.tasks.Go(func() { d.runQueue(subject, e) })
	case len(waiting) == maxWaiting:
		d.rt.Log().Error("event dropped; the handlers of earlier events are too slow",
			"event", e.Kind, "of", subjectName(e), "waiting", maxWaiting)
	default:
		d.queues[subject] = append(waiting, d.newQueued(subject, e))
	}
}

// newQueued prepares an event for its queue. The event is listed as pending work of its first handler, and is dropped
// if an operator cancels that work.
func (d *dispatcher) newQueued(subject eventSubject, e model.Event) *queuedEvent {
	queued := &queuedEvent{Event: e}
	handlers := d.handlersFor(e.Kind, subject.service)
	if len(handlers) > 0 {
		onCancel := func() { d.drop(subject, queued) }
		queued.pending = d.rt.Work.Expect(handlers[0].workFor(e), onCancel)
	}
	return queued
}

// drop removes an event from its queue, unless its handlers have started.
func (d *dispatcher) drop(subject eventSubject, q *queuedEvent) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if i := slices.Index(d.queues[subject], q); i >= 0 {
		d.queues[subject] = slices.Delete(d.queues[subject], i, i+1)
		q.pending.End()
	}
}

// closeAndWait makes the dispatcher ignore new events, and waits until no handler is running.
func (d *dispatcher) closeAndWait() {
	d.mu.Lock()
	d.closed = true
	d.mu.Unlock()
	d.tasks.Wait()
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

// runQueue handles the event e, and then the other events of its subject until the queue is empty.
func (d *dispatcher) runQueue(subject eventSubject, e model.Event) {
	for {
		d.run(context.Background(), e)
		next, ok := d.next(subject)
		if !ok {
			return
		}
		e = next
	}
}

// run calls the handlers of an event one after another. An error in one of them does not stop the others.
func (d *dispatcher) run(ctx context.Context, e model.Event) {
	if d.rt.inheritsRepairs(e.Kind) {
		d.rt.releaseInterruptedRepairs(ctx)
	}
	for _, h := range d.handlersFor(e.Kind, subjectOf(e).service) {
		isForOtherVIP := h.vip != "" && h.vip != e.VIP
		if isForOtherVIP {
			continue
		}
		err := d.call(ctx, h, e)
		// Once the policy has been replaced or stopped, an error is taken to mean that the handler was cancelled.
		if err != nil && d.rt.Handle.Over() {
			d.mu.Lock()
			d.markInterrupted(e)
			d.mu.Unlock()
		}
		d.rt.LogResult(h.String, err)
	}
}

// call runs one handler, and lists it as running work in the meantime.
func (d *dispatcher) call(ctx context.Context, h *handler, e model.Event) error {
	subject := subjectOf(e)
	ctx = work.WithMandate(ctx, work.ForServer(subject.service, subject.server))
	ctx, item := d.rt.Work.Start(ctx, h.workFor(e))
	defer item.End()

	event := &eventObject{rt: d.rt, event: e}
	return d.rt.VM.Do(ctx, func(L *lua.LState) error {
		_, err := vm.Call(L, h.f, d.rt.objects.events.Object(L, event))
		return event.explain(err)
	})
}

// markInterrupted records that the handlers of an event did not complete. This matters only for the events of a VIP;
// all others share the entry "", which is never read. The caller must hold d.mu.
func (d *dispatcher) markInterrupted(e model.Event) {
	if d.interruptedVIPs == nil {
		d.interruptedVIPs = map[string]bool{}
	}
	d.interruptedVIPs[e.VIP] = true
}

// hasFinishedHandlers reports whether the handlers for all events of a VIP have run to completion.
func (d *dispatcher) hasFinishedHandlers(vip string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	_, isRunning := d.queues[eventSubject{vip: vip}]
	return !isRunning && !d.interruptedVIPs[vip]
}

// next removes the oldest waiting event of a subject from its queue, and returns it. If there is none, next deletes the
// queue and returns false, so that the following event starts a new goroutine.
func (d *dispatcher) next(subject eventSubject) (model.Event, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()

	waiting := d.queues[subject]
	if len(waiting) == 0 {
		delete(d.queues, subject)
		return model.Event{}, false
	}
	oldest := waiting[0]
	d.queues[subject] = waiting[1:]
	oldest.pending.End()
	return oldest.Event, true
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
