package urgency

import (
	"strings"
	"testing"

	"luavs/engine/health"
	"luavs/engine/status"
)

func TestWorstFirst(t *testing.T) {
	servers := []status.ServerStatus{
		{Name: "up", State: health.StateUp},
		{Name: "standby", State: health.StateDown, Standby: true},
		{Name: "without checks", State: health.StateUp, Unchecked: true, NoChecks: true},
		{Name: "weightless", State: health.StateUp, DeclaredWeight: new(1)},
		{Name: "unknown", State: health.StateUnknown},
		{Name: "unchecked", State: health.StateUp, Unchecked: true},
		{Name: "degraded", State: health.StateUp, Degraded: true},
		{Name: "down", State: health.StateDown},
		{Name: "forced but dead", State: health.StateUp, Force: &status.Force{}, Failed: true},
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
