package cli

import (
	"testing"

	"luavs/engine/control/request"
	"luavs/engine/model"
)

func TestEveryVerbHasACommand(t *testing.T) {
	for _, verb := range request.Verbs() {
		if _, err := findCommand(verb); err != nil {
			t.Error(err)
		}
	}
}

func TestAServerWithoutAReasonEndsWithItsState(t *testing.T) {
	got := describeState(request.Result{Server: "web1", Service: "shop", State: model.StateUp})
	if want := "web1 in shop: up"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
