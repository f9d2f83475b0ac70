package repo

import (
	"flag"
	"fmt"
	"strings"
	"testing"

	"luavs/engine/model/problem"
	"luavs/internal/testkit/doctest"
)

var update = flag.Bool("update", false, "rewrite the list of problems in the manual")

func TestReferenceOfProblemsIsCurrent(t *testing.T) {
	var list strings.Builder
	for _, kind := range problem.Kinds() {
		if kind.Meaning == "" {
			t.Errorf("the problem %s needs a Meaning", kind.Name)
		}
		severity := ""
		if kind.Severity != problem.Warning {
			severity = fmt.Sprintf(" (**%s**)", kind.Severity)
		}
		fmt.Fprintf(&list, "- `%s`%s: %s\n", kind.Name, severity, kind.Meaning)
	}
	doctest.Generated(t, "reference/problems.md", "kinds", list.String(), *update)
}
