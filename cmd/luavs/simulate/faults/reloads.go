package faults

import (
	"fmt"
	"slices"
	"time"

	"luavs/internal/textfmt"
)

// A reload can cut off a run that waits, and resets the variables on which checks and policy functions may rely. Each is
// worth a hint.

// An Exposure is a position at which a run has waited beyond the time that a reload would give it, which may be none.
type Exposure struct {
	Position string
	Grace    time.Duration
}

// noteExposed collects the waits that a reload can cut off. A call that hangs can outlast any grace, so work that has
// some is judged only by its undisturbed runs.
func (s *Search) noteExposed(sc scenario, out Outcome) {
	for _, e := range out.Exposed {
		isDisturbed := e.Grace > 0 && sc.isVariation()
		if !isDisturbed && s.isNew("exposed", e.Position, false) {
			s.exposed = append(s.exposed, e)
		}
	}
}

// graceHint returns [Report.Hint]. It names the waits that have the same grace as the first.
func graceHint(exposed []Exposure) string {
	const maxNamed = 5
	if len(exposed) == 0 {
		return ""
	}
	grace := exposed[0].Grace
	var positions []string
	for _, e := range exposed {
		if e.Grace == grace {
			positions = append(positions, e.Position)
		}
	}
	where := textfmt.ShortList(positions, maxNamed, ", ")
	if grace > 0 {
		return fmt.Sprintf("a run still waits at %s after reload_grace = %s, so a reload can cut it off; raise that limit", where, durationLiteral(grace))
	}
	return fmt.Sprintf(`a reload would cut off a run that waits at %s; limits { reload_grace = "10m" } lets it finish`, where)
}

// settleTime is how long health checks and policy functions get to act on the data of a job, and on its loss.
const settleTime = 5 * time.Minute

// reloadHint returns [Report.ReloadHint]. It reloads the policy after its start, and after each job and window.
func (s *Search) reloadHint() string {
	for _, sc := range append([]scenario{s.calm()}, s.occasions()...) {
		at := sc.worstTimeToReload()
		lost := s.lostAtReload(sc.lastingUntil(at+settleTime), at)
		if len(lost) > 0 {
			return explainLoss(lost)
		}
	}
	return ""
}

// lostAtReload returns the servers that leave the rotation after a reload at a time, but stay without it. Nothing fails
// meanwhile.
func (s *Search) lostAtReload(sc scenario, at time.Duration) (lost []string) {
	s.report.Scenarios++
	reloaded := s.play(sc.with(step{kind: interruption, title: "the policy is reloaded", at: at, do: "t:reload()"}))
	for server, leftAt := range reloaded.LeftAt {
		if leftAt >= at {
			lost = append(lost, server)
		}
	}
	if len(lost) == 0 {
		return nil
	}

	slices.Sort(lost)
	undisturbed := s.play(sc)
	return slices.DeleteFunc(lost, func(server string) bool { return undisturbed.LeftAt[server] >= at })
}

// explainLoss names both causes, because a reload also calls a policy function that has missed a change in the store.
func explainLoss(lost []string) string {
	const maxNamed = 3
	return fmt.Sprintf("a reload takes healthy servers out of rotation (%s); it resets all variables, so keep what checks and "+
		"policy functions read in the store, and call vs:decide() if a check changes it", textfmt.ShortList(lost, maxNamed, ", "))
}

// worstTimeToReload returns a time at which the rotation has settled, and the job will not run again soon.
func (s scenario) worstTimeToReload() time.Duration {
	if s.job == nil {
		return settleTime
	}
	settled := s.clock.Add(settleTime)
	untilRun := s.job.Next(settled).Sub(settled)
	if untilRun < 0 || untilRun > settleTime {
		return settleTime
	}
	return settleTime + untilRun.Truncate(time.Second) + time.Second
}
