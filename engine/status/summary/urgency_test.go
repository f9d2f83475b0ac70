package summary

import (
	"strings"
	"testing"

	"luavs/engine/model"
	"luavs/engine/status"
)

func TestWorstFirst(t *testing.T) {
	servers := []status.ServerStatus{
		{Name: "up", State: model.StateUp},
		{Name: "standby", State: model.StateDown, Standby: true},
		{Name: "without checks", State: model.StateUp, Unchecked: true, NoChecks: true},
		{Name: "weightless", State: model.StateUp, DeclaredWeight: new(1)},
		{Name: "unknown", State: model.StateUnknown},
		{Name: "unchecked", State: model.StateUp, Unchecked: true},
		{Name: "degraded", State: model.StateUp, Degraded: true},
		{Name: "down", State: model.StateDown},
		{Name: "forced but dead", State: model.StateUp, Force: &status.Force{}, Failed: true},
	}

	var names []string
	for _, srv := range WorstFirst(servers) {
		names = append(names, srv.Name)
	}

	const want = "down, forced but dead, unchecked, degraded, weightless, unknown, up, standby, without checks"
	if got := strings.Join(names, ", "); got != want {
		t.Errorf("got the order %q, want %q", got, want)
	}
}
