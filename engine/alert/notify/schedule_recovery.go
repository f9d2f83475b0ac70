package notify

import (
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
)

// settleTime is how long a critical problem must have been over before its end is urgent.
const settleTime = 30 * time.Second

// A recoveryWatch has the critical problems that the receiver knows of, and notices when one has ended for good. That
// must not wait for the pause: while the alert is open, the next outage would look like the last one, and send nothing.
type recoveryWatch map[problemID]watchedProblem

type watchedProblem struct {
	reportedProblem

	// lastSeen is when the problem was last as bad as the receiver believes.
	lastSeen time.Time
}

// after returns the watch for the critical problems that a report leaves open.
func (w recoveryWatch) after(r *report) recoveryWatch {
	next := recoveryWatch{}
	for _, t := range r.trackers() {
		for id, reported := range t.after {
			if reported.Severity != critical {
				continue
			}
			// An end that the report has not accepted starts over, or it would cause a report at every run.
			lastSeen := w[id].lastSeen
			if time.Since(lastSeen) >= settleTime {
				lastSeen = time.Now()
			}
			next[id] = watchedProblem{reportedProblem: reported, lastSeen: lastSeen}
		}
	}
	return next
}

// observe notes which problems persist. An outage of which only a lost quorum is left does not, so that a report
// records this, and the next outage is an escalation.
func (w recoveryWatch) observe(list *model.ProblemList) {
	for _, p := range list.Open {
		if p.Severity != problem.Critical {
			continue
		}
		for _, id := range idsOf(p) {
			watched, isWatched := w[id]
			hasImproved := p.BelowQuorum && !watched.WasBelowQuorum
			if isWatched && !hasImproved {
				watched.lastSeen = time.Now()
				w[id] = watched
			}
		}
	}
}

// hasSettled reports whether a problem has been over for settleTime, and no flapping server is about to bring it back.
func (w recoveryWatch) hasSettled(list *model.ProblemList) bool {
	var absent []problemID
	for id, watched := range w {
		if time.Since(watched.lastSeen) >= settleTime && !hasFlappingServer(list, watched.Service) {
			absent = append(absent, id)
		}
	}
	if len(absent) == 0 {
		return false
	}
	resolver := newResolver(list)
	return slices.ContainsFunc(absent, func(id problemID) bool { return !resolver.isUndecided(id, w[id].Alert) })
}

func hasFlappingServer(list *model.ProblemList, service string) bool {
	return slices.ContainsFunc(list.Open, func(p problem.Problem) bool {
		return p.Name == problem.ServerFlapping && p.ServiceName == service
	})
}
