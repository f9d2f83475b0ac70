package control

import (
	"time"

	"luavs/engine/rotation"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// Under wrr, new weights wait for a while after each write to the kernel; package rotation says why and for how long.

// paces keeps the times of those writes, and wakes the loop when the weights are due.
type paces struct {
	queue   *schedule.Queue
	changes *changeQueue
	// isOff is true if the kernel is a roundSaver.
	isOff bool
	// byService has only services that use wrr, and had clients at their last write. The weights of others do not wait.
	byService map[*service]*pace
}

type pace struct {
	writtenAt time.Time
	// due is scheduled exactly while new weights wait.
	due schedule.Func
}

// A roundSaver is a simulated kernel whose wrr loses nothing by a write, although it reports clients.
type roundSaver interface{ KeepsRound() }

func newPaces(kernel plan.Kernel, queue *schedule.Queue, changes *changeQueue) paces {
	_, keepsRound := kernel.(roundSaver)
	return paces{queue: queue, changes: changes, isOff: keepsRound, byService: map[*service]*pace{}}
}

// restart records that a placement has been written to the kernel. An urgent change, such as a drain, can get there
// before the policy function has responded to it. The weights from that function are then just as urgent.
func (all *paces) restart(s *service, written *rotation.Rotation, now time.Time) {
	all.end(s)

	awaitsDecision := s.deciding || s.pending.has(stepDecide)
	isStillUrgent := awaitsDecision && !written.Paced
	if all.isOff || isStillUrgent || !s.facts().RestartsRound() {
		return
	}
	p := &pace{writtenAt: now}
	p.due.Run = func(time.Time) { all.changes.add(s, rotationChanged) }
	all.byService[s] = p
}

// end lets the next weights of a service reach the kernel immediately.
func (all *paces) end(s *service) {
	all.await(s, time.Time{})
	delete(all.byService, s)
}

// await schedules the weights that wait. The time is zero if none do.
func (all *paces) await(s *service, due time.Time) {
	p := all.byService[s]
	if p != nil {
		all.queue.Schedule(&p.due, due)
	}
}

// writtenAt returns the value of [rotation.Service.WrittenAt].
func (all *paces) writtenAt(s *service) time.Time {
	p := all.byService[s]
	if p == nil {
		return time.Time{}
	}
	return p.writtenAt
}

// waits reports whether a service has new weights that the kernel lacks.
func (all *paces) waits(s *service) bool {
	p := all.byService[s]
	return p != nil && p.due.Index().Taken()
}

// laggingEntry returns the value of [rotation.Notes.Lagging].
func (all *paces) laggingEntry(s *service) *ipvs.Entry {
	if !all.waits(s) {
		return nil
	}
	return s.entry.Actual
}
