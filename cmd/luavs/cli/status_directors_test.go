package cli

import (
	"testing"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
)

func TestOnlyATrackedCheckWithAWeightShowsThePriority(t *testing.T) {
	for weight, want := range map[int]string{
		0:   "haproxy: down",
		-20: "haproxy: down (weight -20; the priority is 80)",
	} {
		got := trackedText(vrrp.Tracked{Name: "haproxy", State: model.StateDown, Weight: weight}, 80)

		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
