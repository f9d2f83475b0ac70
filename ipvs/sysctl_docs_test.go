package ipvs

import (
	"fmt"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
)

func TestThePageListsEveryVariable(t *testing.T) {
	table := doctest.Snippet(t, "reference/kernel-level.md", "sysctls")
	for _, s := range sysctls {
		row := fmt.Sprintf("| `%s` | %s | %s | %s |", s.Name, describeRange(s), s.Default, s.Needs)
		if !strings.Contains(table, row) {
			t.Errorf("docs/reference/kernel-level.md has no row that begins with\n%s", row)
		}
	}
}

func describeRange(s Sysctl) string {
	words := fmt.Sprintf("%d to %d", s.Min, s.Max)
	switch s.Kind {
	case SysctlPower:
		return "a power of two, " + words
	case SysctlPair:
		return "two numbers, the first below the second unless that is 0"
	case SysctlCPUs:
		return "a list of CPUs"
	}
	return words
}
