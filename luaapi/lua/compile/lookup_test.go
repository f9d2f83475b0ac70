package compile

import (
	"slices"
	"testing"
)

func TestLookupsAreThePathsInTheTableOfACall(t *testing.T) {
	for code, want := range map[string][]Lookup{
		`check.all { 1, lib.web }`:                        {{Text: "lib.web", Line: 1, Item: 2}},
		`check.all { of = lib.web }`:                      {{Text: "lib.web", Line: 1, Field: "of"}},
		`check.all { of = { 1, lib.web, a = lib.db } }`:   {{Text: "lib.web", Line: 1, Field: "of", Item: 2}},
		`check.all { web, a + b, lib.web(), { lib.db } }`: nil,
		`check.all { lib.web } check.all {}`:              nil,
	} {
		if got := chunkOf(t, code).Lookups(1, "check.all"); !slices.Equal(got, want) {
			t.Errorf("%s: got %+v, want %+v", code, got, want)
		}
	}
}
