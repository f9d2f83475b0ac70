package work

import (
	"context"
	"slices"
	"time"

	"luavs/engine/model"
)

// MaxWaiting limits the events of one lane that wait for the handlers of an earlier event. Further events are dropped,
// so that slow handlers cannot exhaust the memory.
const MaxWaiting = 256

// LongWait is how long an event waits for earlier handlers before the log says so.
const LongWait = time.Minute

// Handlers are the event handlers of one version of a policy. Only Handle may block or call the registry.
type Handlers interface {
	// Handle calls the handlers of a lane for an event, one after another.
	Handle(context.Context, Lane, model.Event)

	// Describe returns how a waiting event is listed.
	Describe(Lane, model.Event) model.Work

	// WarnOfWait is called for an event that has waited for [LongWait].
	WarnOfWait(model.Event)
}

// A queue has the events of a lane that wait for the handlers of an earlier one.
type queue struct{ waiting []*waitingEvent }

type waitingEvent struct {
	model.Event
	pending *Item
	overdue *time.Timer
}

// Enqueue has an event handled after the earlier ones of its lane, by the version that is active then. It never waits
// for a handler. It returns false if the lane is full.
func (r *Registry) Enqueue(l Lane, e model.Event) bool {
	o := r.lock()
	defer o.unlock()
	q := o.lanes[l]
	switch {
	case o.active().isClosed:
		o.lanes[l] = &queue{} // for HasDropped
	case q == nil:
		q = &queue{}
		o.lanes[l] = q
		o.handle(l, q, e)
	case len(q.waiting) == MaxWaiting:
		return false
	default:
		w := &waitingEvent{Event: e}
		w.overdue = time.AfterFunc(LongWait, func() { o.warnOfWait(w) })
		o.listWaiting(l, q, w)
		q.waiting = append(q.waiting, w)
	}
	return true
}

// listWaiting lists an event as pending work of the active version, which an operator may cancel.
func (o *owner) listWaiting(l Lane, q *queue, w *waitingEvent) {
	described := o.active().Handlers.Describe(l, w.Event)
	described.Pending = true
	drop := func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		q.remove(w)
	}
	w.pending = o.active().add(&Item{
		work: described, run: runFor(l, described.Origin), caller: Caller{VIP: l.VIP}, event: w.Kind, drop: drop,
	})
}

func runFor(l Lane, origin model.WorkOrigin) *Run {
	if l.Topic == TopicSetUp {
		return nil
	}
	return &Run{Origin: origin}
}

func (o *owner) warnOfWait(w *waitingEvent) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !w.pending.isInterrupted {
		o.active().Handlers.WarnOfWait(w.Event)
	}
}

func (q *queue) remove(w *waitingEvent) {
	q.waiting = slices.DeleteFunc(q.waiting, func(other *waitingEvent) bool { return other == w })
	w.pending.remove()
	w.overdue.Stop()
}

// dropVIPLanes gives up the events of all VIPs, and returns the VIPs that had any. Their present state is then repeated.
func (o *owner) dropVIPLanes() (vips []string) {
	for l := range o.lanes {
		if l.VIP != "" {
			vips = append(vips, l.VIP)
			delete(o.lanes, l)
		}
	}
	return vips
}

// handle passes an event to the active version. That version calls all its handlers for the event even if it is replaced
// meanwhile, because nobody could tell which handlers of the next version are the remaining ones.
func (o *owner) handle(l Lane, q *queue, e model.Event) {
	version := o.active()
	reservation := version.add(&Item{run: runFor(l, model.WorkOrigin{}), caller: Caller{VIP: l.VIP}, event: e.Kind})
	go func() {
		defer reservation.End()
		version.Handlers.Handle(context.Background(), l, e)

		o.mu.Lock()
		defer o.mu.Unlock()
		switch {
		case o.active().isClosed || o.lanes[l] != q:
			for len(q.waiting) > 0 {
				q.remove(q.waiting[0])
			}
		case reservation.isInterrupted && l.VIP != "":
			// The work for the state of a VIP must not stay half done.
			o.handle(l, q, e)
		case len(q.waiting) == 0:
			delete(o.lanes, l)
		default:
			oldest := q.waiting[0]
			q.remove(oldest)
			o.handle(l, q, oldest.Event)
		}
	}()
}

// passOnEvents gives the waiting events to the version that has just become active.
func (o *owner) passOnEvents() {
	for l, q := range o.lanes {
		if l.Topic == TopicSetUp {
			delete(o.lanes, l)
			continue
		}
		for _, w := range q.waiting {
			before := w.pending
			before.remove()
			o.listWaiting(l, q, w)
			w.pending.work.Since = before.work.Since
		}
	}
}

// HasDropped reports whether an event of a VIP was not handled to its end, and no later version has taken it over.
func (r *Registry) HasDropped(vip string) bool {
	o := r.lock()
	defer o.unlock()
	if slices.Contains(r.droppedVIPs, vip) {
		return true
	}
	return o.hasLaneOf(vip) && o.active().isClosed
}

// IsHandling reports whether any version is handling an event of a VIP.
func (r *Registry) IsHandling(vip string) bool {
	o := r.lock()
	defer o.unlock()
	return o.hasLaneOf(vip) && !o.active().isClosed
}

// NoteCalled records that a handler of a VIP is about to begin.
func (r *Registry) NoteCalled(vip string) {
	o := r.lock()
	defer o.unlock()
	o.calledAt[vip] = time.Now()
}

// CalledAt is like [Registry.HandledAt], but returns when a handler last began.
func (r *Registry) CalledAt(vip string) time.Time {
	o := r.lock()
	defer o.unlock()
	return o.calledAt[vip]
}

// NoteHandled records that a handler of a VIP has just returned.
func (r *Registry) NoteHandled(vip string) {
	o := r.lock()
	defer o.unlock()
	o.handledAt[vip] = time.Now()
}

// HandledAt returns when a handler of a VIP last returned, or the zero time. A reload without any grace forgets it.
func (r *Registry) HandledAt(vip string) time.Time {
	o := r.lock()
	defer o.unlock()
	return o.handledAt[vip]
}

// AwaitVIP returns when all events of a VIP have been handled, or ctx is cancelled.
func (r *Registry) AwaitVIP(ctx context.Context, vip string) {
	const pollInterval = 10 * time.Millisecond
	for r.IsHandling(vip) {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pollInterval):
		}
	}
}

func (o *owner) hasLaneOf(vip string) bool {
	for l := range o.lanes {
		if l.VIP == vip {
			return true
		}
	}
	return false
}
