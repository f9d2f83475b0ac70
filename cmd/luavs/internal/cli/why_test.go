package cli

import (
	"strings"
	"testing"
	"time"

	"luavs/engine/health"
	"luavs/engine/status"
)

func TestWhySaysWhatKeepsAServerOutOfRotation(t *testing.T) {
	const up, down = health.StateUp, health.StateDown
	for _, tt := range []struct {
		server         status.ServerStatus
		override, want string
	}{
		{status.ServerStatus{State: up, DeclaredWeight: new(5)}, "", "was set to 0. Its declared weight is 5"},
		{status.ServerStatus{State: up}, "", "because its weight is 0"},
		{status.ServerStatus{State: down, DeclaredWeight: new(5)}, "", "It is not in rotation.\n"},
		{status.ServerStatus{State: down, Standby: true}, "", "another role"},
		{status.ServerStatus{State: up, Standby: true}, "", "The policy does not select it"},
		{status.ServerStatus{State: up, Standby: true}, "no quorum", "It is not in rotation.\n  Override: no quorum"},
	} {
		var out strings.Builder

		serverStory{Server: tt.server, Override: tt.override}.print(&page{out: &out}, time.Time{})

		if !strings.Contains(out.String(), tt.want) {
			t.Errorf("got\n%s\nwant %q in it", &out, tt.want)
		}
	}
}

func TestOnlyAServerThatIsUpIsCalledDegraded(t *testing.T) {
	for want, server := range map[string]status.ServerStatus{
		"up for 0s":               {State: health.StateUp},
		"up for 0s, now degraded": {State: health.StateUp, Degraded: true},
		"down for 0s":             {State: health.StateDown, Degraded: true},
	} {
		server.Since = time.Unix(1, 0)

		if got := stateWithAge(server, server.Since); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
