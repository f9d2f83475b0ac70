// Package rollout has the rules of a rolling update: which server is next, whether it may go now, when it has
// recovered, and when the roll must stop. The command "luavs roll" and the roll job of a policy both follow them.
//
// Those two drivers do the draining, updating and waiting. A driver calls [Roll.Claim], and then for each batch:
//
//  1. calls [Roll.Next] until the batch may go, and drains it with [Roll.KeepOf];
//  2. calls [Roll.BeginUpdate] once it has drained, and updates it;
//  3. calls [Roll.EndUpdate], resumes it, and waits for [Roll.HasRecovered].
//
// All answers come from the status that was last passed to [Roll.Observe]. A machine is a list of servers: one of the
// rolled virtual server, followed by those that are drained with it.
package rollout

import (
	"context"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/pool/override"
	"luavs/engine/status"
)

// A Roll is one run of a rolling update. Set its fields, and call [Roll.Observe] first and [Roll.Close] last. It is not
// safe for concurrent use.
type Roll struct {
	// Owner is the owner of its drains.
	Owner model.Owner
	// Tags selects the servers that have all of them.
	Tags map[string]string
	// Batch is how many machines may be out at the same time. It must be at least 1.
	Batch int
	// Keep replaces the keep of each virtual server, unless it is empty.
	Keep string

	// The roll takes its lease through one of these. A job sets Policy, and observes results of [status.OfService] for
	// the same virtual servers throughout. "luavs roll" sets SendCommand, which acts on behalf of Owner.
	Policy      *model.Handle
	SendCommand func(ctx context.Context, verb, service string) error

	snapshot snapshot
	// initialSizes has the number of servers that each virtual server had at the start.
	initialSizes map[string]int
	// queue has the machines that have not had their turn.
	queue   []machine
	current batchUpdate
	// baselines has the updated servers that must stay healthy.
	baselines map[status.ServerKey]baseline
	lease     lease
	// loop is the controller of Policy. It is kept because a reload disconnects that before the job has ended.
	loop    jobController
	loopErr error
}

// Observe gives the roll the present state of the rolled virtual server, followed by the others in which its machines
// are drained. The first call selects the servers. While the driver waits, it must call Observe every few seconds.
func (r *Roll) Observe(ctx context.Context, services []*status.ServiceStatus) {
	isFirst := r.snapshot.services == nil
	r.snapshot = snapshotOf(services)
	if isFirst {
		r.begin()
	}
	r.current.noteIdleServers(r.snapshot)
	r.updateLease(ctx)
}

func (r *Roll) begin() {
	r.loop, r.loopErr = controllerOf(r.Policy)
	r.baselines = map[status.ServerKey]baseline{}
	r.initialSizes = map[string]int{}
	for _, service := range r.snapshot.services {
		r.initialSizes[service.Service] = len(service.Servers)
	}
	r.queue = r.machines()
}

// Next returns the machines whose turn it is, or none if the roll is complete. If they may go, the driver drains them
// before it calls Observe again. Otherwise, other servers are in slow start or suspect, and it asks again later.
//
// Next calls skip once for each machine that it passes over, with the owner that keeps its server out of rotation. That
// is empty if the server is no longer among the selected ones.
func (r *Roll) Next(skip func([]history.Subject, model.Owner)) (machines [][]history.Subject, mayGo bool) {
	batch, remaining := r.firstBatch(r.currentQueue(skip), skip)
	next := r.newBatchUpdate(batch)
	if next.mustWait(r.snapshot) {
		r.queue = append(batch, remaining...)
		return subjectsOf(batch), false
	}

	r.queue = remaining
	r.current = next
	r.lease.needsRenewal = false
	// With several ports of one IP, a server of another virtual server can have a second turn.
	for _, s := range serversOf(batch) {
		delete(r.baselines, s.Key())
	}
	return subjectsOf(batch), true
}

// Preview calls update with each batch that [Roll.Next] would return if nothing changed, and skip as Next would.
func (r *Roll) Preview(update func([][]history.Subject), skip func([]history.Subject, model.Owner)) {
	batch, remaining := r.firstBatch(r.queue, skip)
	for len(batch) > 0 {
		update(subjectsOf(batch))
		batch, remaining = r.firstBatch(remaining, skip)
	}
}

func (r *Roll) isJob() bool { return override.IsRollJob(r.Owner) }
