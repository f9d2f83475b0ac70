package rehearse

import (
	"errors"
	"fmt"
	"slices"

	"luavs/engine/vrrp"
	"luavs/luaapi/internal/faultsearch"
)

// Jobs and alerts wait until each vrrp has a master, as in the daemon. Up to 0.16.0, they did not wait in a simulation, and
// what has passed there must keep passing. A test, a search or an outage that fails is therefore played once more with
// early jobs, and what only the wait has caused is advice.

const (
	earlyJobsRemark = "the test passes only if a job or an alert runs before its vrrp has a master, " +
		`but the daemon waits for that; add t:wait "5s" after t:load or a restart`

	// causedByWaiting precedes a fault or a gap that early jobs prevent.
	causedByWaiting = "because jobs and alerts wait until each vrrp has a master, as in the daemon: "
)

// A firstElection says how a simulation treats the time until each vrrp has a master.
type firstElection struct {
	// isIgnored is true if nothing waits for it.
	isIgnored bool

	// isHeld is true once a policy has declared a vrrp.
	isHeld bool
}

func (e *firstElection) note(declared []vrrp.Spec) {
	isVRRP := func(s vrrp.Spec) bool { return s.ID != 0 }
	e.isHeld = e.isHeld || slices.ContainsFunc(declared, isVRRP)
}

// isAwaited reports whether early jobs could make a difference.
func (e *firstElection) isAwaited() bool { return e.isHeld && !e.isIgnored }

// retryWithEarlyJobs returns the result of a test that has an error or gaps, without those that early jobs prevent.
func (s *Suite) retryWithEarlyJobs(name string, waited Result) Result {
	early := s.run(name, func(t *test) { t.firstElection.isIgnored = true })
	if early.Err != nil {
		return waited
	}
	if waited.Err != nil {
		early.Remarks = append(early.Remarks, earlyJobsRemark)
		return early
	}

	var common []string
	for _, gap := range waited.Gaps {
		if slices.Contains(early.Gaps, gap) {
			common = append(common, gap)
		} else {
			waited.Remarks = append(waited.Remarks, causedByWaiting+gap)
		}
	}
	waited.Gaps = common
	return waited
}

// searchInBothOrders searches as the daemon would run the policy. If that would fail a policy with a vrrp, a search with
// early jobs decides instead. Only the findings of the deciding search are published.
func (s FaultSearch) searchInBothOrders(publish func(faultsearch.Finding)) (faultsearch.Report, error) {
	var election firstElection
	var withheld []faultsearch.Finding
	waited, err := s.search(&election, func(f faultsearch.Finding) {
		if election.isAwaited() {
			withheld = append(withheld, f)
		} else {
			publish(f)
		}
	})
	if err != nil {
		for _, f := range withheld {
			publish(f)
		}
		return waited, err
	}
	failsForNotes := s.IsStrict && len(waited.Notes) > 0
	wouldFail := len(waited.Findings) > 0 || failsForNotes
	if !wouldFail || !election.isAwaited() {
		return waited, nil
	}

	early, err := s.search(&firstElection{isIgnored: true}, publish)
	early.ScenarioHints = append(hintsOfWaiting(waited, early), waited.ScenarioHints...)
	return early, err
}

// hintsOfWaiting describes the findings and notes that only the search which has waited for the election has.
func hintsOfWaiting(waited, early faultsearch.Report) (hints []string) {
	for _, f := range waited.Findings {
		isSame := func(other faultsearch.Finding) bool { return other.Summary() == f.Summary() }
		if !slices.ContainsFunc(early.Findings, isSame) {
			hints = append(hints, fmt.Sprintf("%sif %s: %s", causedByWaiting, f.Title, f.Summary()))
		}
	}
	for _, note := range waited.Notes {
		if !slices.Contains(early.Notes, note) {
			hints = append(hints, causedByWaiting+note)
		}
	}
	return hints
}

// simulateInBothOrders returns the output of an outage. Errors that early jobs prevent become hints at its end.
func (o Outage) simulateInBothOrders() (string, error) {
	var election firstElection
	waited, err := o.simulate(&election)
	if err == nil || errors.Is(err, ErrTooLong) || !election.isAwaited() {
		return waited, err
	}
	early, earlyErr := o.simulate(&firstElection{isIgnored: true})
	if earlyErr != nil {
		return waited, err
	}
	return fmt.Sprintf("%s\nHINT %s%v\n", early, causedByWaiting, err), nil
}
