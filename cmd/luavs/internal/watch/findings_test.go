package watch

import (
	"slices"
	"testing"

	"luavs/cmd/luavs/internal/diagnosis"
)

// A summary has the certainty of its first finding, so it must not cover both suspected findings and others.
func TestOnlyFindingsThatAreAlikeShareASummary(t *testing.T) {
	hint := diagnosis.Finding{Name: diagnosis.ForwardingOff, Severity: diagnosis.Hint}
	tests := map[string]struct {
		change     func(*diagnosis.Finding)
		wantListed bool
	}{
		"the same kind":    {func(*diagnosis.Finding) {}, false},
		"another name":     {func(f *diagnosis.Finding) { f.Name = "other" }, true},
		"another severity": {func(f *diagnosis.Finding) { f.Severity = diagnosis.Problem }, true},
		"a suspicion":      {func(f *diagnosis.Finding) { f.Suspected = true }, true},
	}
	for name, tt := range tests {
		last := hint
		last.Evidence = "the last one"
		tt.change(&last)

		got := bounded(append(slices.Repeat([]diagnosis.Finding{hint}, maxAlike), last))

		isListed := slices.ContainsFunc(got, func(f diagnosis.Finding) bool { return f.Evidence == last.Evidence })
		if isListed != tt.wantListed {
			t.Errorf("%s: listed by itself = %v, want %v", name, isListed, tt.wantListed)
		}
	}
}
