package summary

import (
	"strings"
	"testing"

	"luavs/engine/status"
)

func TestEachKindOfHintGetsOneLine(t *testing.T) {
	got := HintLines([]status.Finding{
		{Name: "outage", Severity: status.SeverityProblem},
		{Name: "first", Severity: status.SeverityHint},
		{Name: "first", Severity: status.SeverityHint},
		{Name: "second", Severity: status.SeverityHint},
	})
	if len(got) != 2 || !strings.Contains(got[0], "first") || !strings.Contains(got[1], "second") {
		t.Errorf("got %q, want a line for each of the two kinds of hint", got)
	}
}
