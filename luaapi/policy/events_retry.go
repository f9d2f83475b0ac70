package policy

import (
	"context"
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi/bind/work"
)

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
