package cli

import (
	"testing"

	"luavs/engine"
	"luavs/engine/health"
)

func TestEveryVerbHasACommand(t *testing.T) {
	for _, verb := range engine.Verbs() {
		if _, err := findCommand(verb); err != nil {
			t.Error(err)
		}
	}
}

func TestAServerWithoutAReasonEndsWithItsState(t *testing.T) {
	got := describeState(engine.Ordered{Server: "web1", Service: "shop", State: health.StateUp})
	if want := "web1 in shop: up"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
