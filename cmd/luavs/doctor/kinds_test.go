package doctor

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
)

var update = flag.Bool("update", false, "rewrite the list of findings in the manual")

func TestEachFindingHasAKind(t *testing.T) {
	if rows := slices.Sorted(maps.Keys(kinds)); !slices.Equal(rows, Names()) {
		t.Errorf("there are rows for %v, want %v", rows, Names())
	}
}

func TestReferenceOfFindingsIsCurrent(t *testing.T) {
	var list strings.Builder
	for _, name := range Names() {
		fmt.Fprintf(&list, "- `%s`: %s\n", name, kinds[name].meaning)
	}
	doctest.Generated(t, "reference/problems.md", "findings", list.String(), *update)
}
