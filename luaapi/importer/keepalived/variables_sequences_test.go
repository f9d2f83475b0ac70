package keepalived

import (
	"slices"
	"strings"
	"testing"
)

func TestTheNumbersOfASequence(t *testing.T) {
	for text, want := range map[string][]int64{
		"3":          {1, 2, 3},
		"2, 4":       {2, 3, 4},
		"4, 2":       {4, 3, 2},
		"1, 2, 6":    {1, 3, 5},
		"5, -2, 1":   {5, 3, 1},
		"5, 1, 1":    nil,
		"1, 0, 5":    nil,
		"1, 2, 3, 4": nil,
		"many":       nil,
		"100001":     nil,
	} {
		if got := sequence(strings.Split(text, ",")); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", text, got, want)
		}
	}
}
