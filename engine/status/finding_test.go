package status

import (
	"testing"
)

func TestARemedyPrefersCommandsToAdvice(t *testing.T) {
	tests := map[string]Finding{
		"Wait.":          {Advice: "Wait."},
		"Fix: a; b":      {Advice: "Wait.", Fix: []string{"a", "b"}},
		"Fix on web1: a": {Fix: []string{"a"}, FixOn: "web1"},
	}
	for want, finding := range tests {
		expect(t, "the remedy", finding.Remedy(), want)
	}
}

func TestAVirtualServerHasTheProblemsThatListItsNameOrKey(t *testing.T) {
	d := Diagnosis{Findings: []Finding{
		{Name: "by-name", Severity: SeverityProblem, Services: []string{"web"}},
		{Name: "by-key", Severity: SeverityProblem, Services: []string{"fwmark 1"}},
		{Name: "other", Severity: SeverityProblem, Services: []string{"mail"}},
		{Name: "hint", Severity: SeverityHint, Services: []string{"web"}},
	}}
	expect(t, "the problems", d.ProblemsOf("web", "fwmark 1"), []FindingName{"by-name", "by-key"})
}
