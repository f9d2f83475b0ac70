package checks

import (
	"testing"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
)

func TestInterface(t *testing.T) {
	for name, want := range map[string]check.Result{
		"lo":     checktest.Passing("lo is up"),
		"nosuch": checktest.Fail(check.Verdict, "nosuch does not exist"),
	} {
		got := Interface{Name: name}.Check(t.Context(), check.Target{})

		checktest.Expect(t, got, want)
	}
}
