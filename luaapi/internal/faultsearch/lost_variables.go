package faultsearch

import (
	"fmt"
	"slices"
	"time"

	"luavs/checks/check"
)

// settleTime is how long health checks and policy functions get to act on the data of a job, and on its loss.
const settleTime = 5 * time.Minute

// reloadHint returns [Report.ReloadHint]. It reloads the policy after its start, and after each job and window.
func (s *Search) reloadHint() string {
	const maxNamed = 3
	for _, sc := range append([]scenario{s.calm()}, s.occasions()...) {
		lost := s.lostAtReload(sc)
		if len(lost) > 0 {
			return fmt.Sprintf("a reload takes healthy servers out of rotation (%s); it resets all variables, "+
				"so keep what checks and policy functions read in the store", check.ShortList(lost, maxNamed, ", "))
		}
	}
	return ""
}

// lostAtReload returns the servers that leave the rotation after a reload, but stay without it. Nothing fails meanwhile.
func (s *Search) lostAtReload(sc scenario) (lost []string) {
	at := sc.worstTimeToReload()
	sc = sc.lastingUntil(at + settleTime)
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
