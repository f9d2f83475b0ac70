package faults

import (
	"errors"
	"strings"
	"testing"
)

var errTooSlow = errors.New("too much real time")

// searchFailingAt returns the search of a faultless policy, whose simulation fails in each scenario that has a statement.
func searchFailingAt(statement string) *Search {
	s := searchIn(nil, Outcome{})
	s.Play = func(_, source string) (Outcome, error) {
		if script(source).has(statement) {
			return Outcome{}, errTooSlow
		}
		return Outcome{IsLoaded: true, Services: []Service{web}, SawFailure: true}, nil
	}
	return s
}

func TestAnErrorInAScenarioEndsTheSearch(t *testing.T) {
	for _, statement := range []string{"t:restart()", "t:reboot()"} {
		_, err := searchFailingAt(statement).Run()

		if !errors.Is(err, errTooSlow) {
			t.Errorf("%s: got %v, want %v", statement, err, errTooSlow)
		}
	}
}

func TestRebootsBeyondTheLimitOfScenariosLeaveTheSearchIncomplete(t *testing.T) {
	s := searchIn(always(Outcome{IsLoaded: true}), Outcome{})
	s.report.Scenarios, s.reboots = maxScenarios, []scenario{s.calm()}

	s.examineLongFaults()

	if notes := strings.Join(s.report.Notes, "\n"); !s.report.IsIncomplete || !strings.Contains(notes, "after 1500 scenarios") {
		t.Errorf("got %+v, want an incomplete report with a note about the limit", s.report)
	}
}
