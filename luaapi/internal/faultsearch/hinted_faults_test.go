package faultsearch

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

func TestAnErrorInAScenarioForHintsIsOnlyAHint(t *testing.T) {
	report, err := searchFailingAt("t:reboot()").Run()

	if err != nil || report.IsIncomplete {
		t.Errorf("got %+v, %v; want a complete report, as from releases that played no reboot", report, err)
	}
	if hints := strings.Join(report.ScenarioHints, "\n"); !strings.Contains(hints, errTooSlow.Error()) {
		t.Errorf("got the hints %q, want the error", hints)
	}
}

func TestAnErrorInTheMainSearchEndsIt(t *testing.T) {
	_, err := searchFailingAt("t:restart()").Run()

	if !errors.Is(err, errTooSlow) {
		t.Errorf("got %v, want %v", err, errTooSlow)
	}
}

func TestRebootsBeyondTheLimitOfScenariosGetAHint(t *testing.T) {
	s := searchIn(always(Outcome{IsLoaded: true}), Outcome{})
	s.report.Scenarios, s.reboots = maxScenarios, []scenario{s.calm()}

	s.searchForHints()

	if hints := strings.Join(s.report.ScenarioHints, "\n"); !strings.Contains(hints, "limit of 1500 scenarios") {
		t.Errorf("got the hints %q, want one about the limit", hints)
	}
}
