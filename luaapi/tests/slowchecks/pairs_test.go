//go:build !race

package slowchecks

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// A setting lists its values, and a row has one value of each setting.
type (
	setting []string
	row     []string
)

func (r row) String() string {
	isDefault := func(value string) bool { return value == "" }
	return strings.Join(slices.DeleteFunc(slices.Clone(r), isDefault), ", ")
}

// A pair is a value for each of two settings.
type pair struct {
	first, second           int
	firstValue, secondValue string
}

func (r row) has(p pair) bool { return r[p.first] == p.firstValue && r[p.second] == p.secondValue }

func pairsOf(settings []setting) (all []pair) {
	for second := range settings {
		for first := range second {
			for _, a := range settings[first] {
				for _, b := range settings[second] {
					all = append(all, pair{first, second, a, b})
				}
			}
		}
	}
	return all
}

// allPairs returns few rows that together have every pair of values. Each is the best of some random rows.
func allPairs(settings []setting, dice *rand.Rand) (rows []row) {
	const tries = 100
	missing := pairsOf(settings)
	for len(missing) > 0 {
		var best row
		fewest := missing
		for range tries {
			candidate := drawRow(settings, missing[0], dice)
			left := slices.DeleteFunc(slices.Clone(missing), candidate.has)
			if len(left) < len(fewest) {
				best, fewest = candidate, left
			}
		}
		rows, missing = append(rows, best), fewest
	}
	return rows
}

func drawRow(settings []setting, with pair, dice *rand.Rand) (r row) {
	for _, values := range settings {
		r = append(r, values[dice.IntN(len(values))])
	}
	r[with.first], r[with.second] = with.firstValue, with.secondValue
	return r
}

func TestRowsHaveEveryPair(t *testing.T) {
	seen := map[string]bool{}
	for _, r := range allPairs([]setting{{"a", "b", "c"}, {"1", "2"}, {"x", "y"}}, rand.New(rand.NewPCG(*seed, 0))) {
		seen[r[0]+r[1]], seen[r[0]+r[2]], seen[r[1]+r[2]] = true, true, true
	}
	if want := 3*2 + 3*2 + 2*2; len(seen) != want {
		t.Errorf("got the pairs %v, want %d", seen, want)
	}
}
