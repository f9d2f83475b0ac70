package cli

import (
	"strings"
	"testing"
	"time"

	"luavs/engine"
)

func TestWhySaysWhatKeepsAServerOutOfRotation(t *testing.T) {
	const up, down = engine.StateUp, engine.StateDown
	for _, tt := range []struct {
		server         engine.ServerStatus
		override, want string
	}{
		{engine.ServerStatus{State: up, DeclaredWeight: new(5)}, "", "was set to 0. Its declared weight is 5"},
		{engine.ServerStatus{State: up}, "", "because its weight is 0"},
		{engine.ServerStatus{State: down, DeclaredWeight: new(5)}, "", "It is not in rotation.\n"},
		{engine.ServerStatus{State: down, Standby: true}, "", "another role"},
		{engine.ServerStatus{State: up, Standby: true}, "", "The policy does not select it"},
		{engine.ServerStatus{State: up, Standby: true}, "no quorum", "It is not in rotation.\n  Override: no quorum"},
	} {
		var out strings.Builder

		serverStory{Server: tt.server, Override: tt.override}.print(&page{out: &out}, time.Time{})

		if !strings.Contains(out.String(), tt.want) {
			t.Errorf("got\n%s\nwant %q in it", &out, tt.want)
		}
	}
}

func TestOnlyAServerThatIsUpIsCalledDegraded(t *testing.T) {
	for want, server := range map[string]engine.ServerStatus{
		"up for 0s":               {State: engine.StateUp},
		"up for 0s, now degraded": {State: engine.StateUp, Degraded: true},
		"down for 0s":             {State: engine.StateDown, Degraded: true},
	} {
		server.Since = time.Unix(1, 0)

		if got := stateWithAge(server, server.Since); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
