package watch

import (
	"slices"
	"testing"

	"luavs/cmd/luavs/doctor"
)

// A summary has the certainty of its first finding, so it must not cover both suspected findings and others.
func TestOnlyFindingsThatAreAlikeShareASummary(t *testing.T) {
	hint := doctor.Finding{Name: doctor.ForwardingOff, Severity: doctor.Hint}
	tests := map[string]struct {
		change     func(*doctor.Finding)
		wantListed bool
	}{
		"the same kind":    {func(*doctor.Finding) {}, false},
		"another name":     {func(f *doctor.Finding) { f.Name = "other" }, true},
		"another severity": {func(f *doctor.Finding) { f.Severity = doctor.Problem }, true},
		"a suspicion":      {func(f *doctor.Finding) { f.Suspected = true }, true},
	}
	for name, tt := range tests {
		last := hint
		last.Evidence = "the last one"
		tt.change(&last)

		got := bounded(append(slices.Repeat([]doctor.Finding{hint}, maxAlike), last))

		isListed := slices.ContainsFunc(got, func(f doctor.Finding) bool { return f.Evidence == last.Evidence })
		if isListed != tt.wantListed {
			t.Errorf("%s: listed by itself = %v, want %v", name, isListed, tt.wantListed)
		}
	}
}
