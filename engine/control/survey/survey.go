// Package survey says when a director looks for problems, and collects them from its status for package tracker.
package survey

import (
	"context"
	"maps"
	"time"

	"luavs/engine/alert/tracker"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
)

// Of returns what is wrong according to a status, which needs only the services that may have a problem. The caller adds
// Notified and Silences, which concern all services.
func Of(all status.Stream) (tracker.Survey, error) {
	found := tracker.Survey{
		Director:   all.Director,
		Diagnosing: all.Diagnosing,
		Present:    all.Open,
		Policies:   map[string]bool{},
		Starting:   map[string]bool{},
		Startups:   map[problem.Key]model.Startup{},
		Rows:       map[string]model.RowSummary{},
		OnceJobs:   map[problem.Key]time.Time{},
		PeerNames:  assess.PeerNamesOf(all.Status),
	}
	for _, p := range all.Policies {
		found.Policies[p.Name] = true
		found.Undecided = append(found.Undecided, p.Undecided...)
		maps.Copy(found.OnceJobs, p.OnceJobs)
	}
	err := all.Each(func(_ *status.PolicyStatus, s status.ServiceStatus) {
		found.Present = append(found.Present, s.Open...)
		found.Undecided = append(found.Undecided, s.Undecided...)
		// The message about the end of an outage names the primary, even if no problem is left.
		if len(s.Open) > 0 || len(s.View.Primaries) > 0 {
			found.Rows[s.Service] = assess.Brief(&s)
		}
		for _, srv := range s.View.Servers {
			if srv.Startup != nil {
				addr := srv.Destination.Addr.String()
				down := problem.Key{Name: problem.ServerDown, Owner: s.Service, Addr: addr}
				found.Startups[down] = *srv.Startup
			}
		}
		if s.IsStarting() {
			// A problem may refer to its service by name or by key, so both are recorded.
			found.Starting[s.Name] = true
			found.Starting[s.Service] = true
		}
	})
	return found, err
}

const (
	// Interval is the time between two surveys if nothing happens.
	Interval = 5 * time.Second

	// minDelay is the delay from an event to the next survey. It lets the survey see other events that have the same cause.
	minDelay = 400 * time.Millisecond

	// delayFactor lengthens that delay on large sites, to this multiple of the time that the last survey took.
	delayFactor = 20
)

// A Timer says when the next survey is due: after [Interval], or shortly after the first event if that is earlier.
type Timer struct {
	// Events receives a value after an event.
	Events <-chan struct{}
	// LastTook is how long the last survey took, with all that followed from it.
	LastTook time.Duration
}

// Await waits until the next survey is due. It returns false if ctx is cancelled first.
func (t Timer) Await(ctx context.Context) bool {
	delay := max(minDelay, delayFactor*t.LastTook)
	delay = min(delay, Interval)
	periodic := time.NewTimer(Interval)
	defer periodic.Stop()
	events := t.Events
	var afterEvent <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return false
		case <-events:
			// Further events are ignored, so that they cannot postpone the survey.
			events = nil
			afterEvent = time.After(delay)
		case <-afterEvent:
			return true
		case <-periodic.C:
			return true
		}
	}
}
