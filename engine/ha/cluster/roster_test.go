//go:build !mutate

package cluster

import (
	"slices"
	"strconv"
	"testing"
)

func TestAHundredThousandTargetsAreSpreadEvenly(t *testing.T) {
	r := tenDirectors()
	load := make([]int, len(r))

	var observers []int
	for target := range 100_000 {
		observers = r.observersOf(Hash(strconv.Itoa(target)), 3, observers)
		for _, i := range observers {
			load[i]++
		}
	}

	if slices.Max(load) > slices.Min(load)*105/100 {
		t.Errorf("the directors check %v targets, want them within 5 %% of each other", load)
	}
}
