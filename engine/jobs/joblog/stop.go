package joblog

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"luavs/engine/model"
	"luavs/engine/status"
)

// stopPoll is how often a stop looks whether it still has to wait.
const stopPoll = 50 * time.Millisecond

// A Stop lets the work of all policies finish before the daemon exits. It never waits for a loop, which may hang.
type Stop struct {
	// requested is nil until the stop is requested.
	requested atomic.Pointer[time.Time]

	// policies has the [Supervisor] of each policy as a key.
	policies sync.Map
}

// Await requests the stop, and returns when no work delays it or ctx is cancelled. It calls onWait if it has to wait.
// A further call has only the rest of the time that the first one had.
func (s *Stop) Await(ctx context.Context, stage model.StopStage, onWait func()) {
	s.requested.CompareAndSwap(nil, new(time.Now()))
	requested := *s.requested.Load()
	announce := sync.OnceFunc(onWait)
	for ctx.Err() == nil && len(s.delaying(requested, stage)) > 0 {
		announce()
		select {
		case <-ctx.Done():
		case <-time.After(stopPoll):
		}
	}
}

// delaying returns the policies for whose work the stop waits.
func (s *Stop) delaying(requested time.Time, stage model.StopStage) (all []*Supervisor) {
	for key := range s.policies.Range {
		policy := key.(*Supervisor)
		work, isLasting := policy.list().(model.LastingWork)
		if isLasting && work.DelaysStop(requested, stage) {
			all = append(all, policy)
		}
	}
	return all
}

// Status returns nil until the stop is requested.
func (s *Stop) Status() *status.Stopping {
	requested := s.requested.Load()
	if requested == nil {
		return nil
	}
	var titles []string
	for _, w := range s.awaited(*requested) {
		titles = append(titles, w.Title())
	}
	slices.Sort(titles)
	return &status.Stopping{Since: *requested, WaitsFor: titles}
}

// HasTimeFor reports whether a stop waits for work that had begun when it was requested, and may wait for so much longer.
func (s *Stop) HasTimeFor(run time.Duration) bool {
	requested := s.requested.Load()
	if requested == nil || time.Since(*requested)+run >= model.MaxStopDelay {
		return false
	}
	isEarlier := func(w model.Work) bool { return !w.Since.After(*requested) }
	return slices.ContainsFunc(s.awaited(*requested), isEarlier)
}

// awaited returns the work for which the stop waits.
func (s *Stop) awaited(requested time.Time) (all []model.Work) {
	for _, policy := range s.delaying(requested, model.BeforeExit) {
		shown, _ := policy.Status()
		for _, w := range shown {
			isOfRun := w.Origin.ID != ""
			if isOfRun && w.Due.Before(requested.Add(model.MaxStopDelay)) {
				all = append(all, w)
			}
		}
	}
	return all
}
