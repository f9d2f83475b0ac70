package summary

import (
	"strings"
	"testing"

	"luavs/engine/ha/cluster"
)

func TestTheLineOfAClusterOmitsWhatDoesNotApply(t *testing.T) {
	tests := map[string]cluster.Status{
		"runs 3 of 9 checks":       {Checked: 3, Targets: 9},
		"decides 1 without a vote": {Undecided: 1},
	}
	for want, cluster := range tests {
		if got := ShareText(&cluster); !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want it to end with %q", got, want)
		}
	}
}
