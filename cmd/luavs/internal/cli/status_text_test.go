package cli

import (
	"strings"
	"testing"
	"time"

	"luavs/engine"
	"luavs/engine/status"
)

func TestTheStatusNamesWhichOfSeveralChecksFailed(t *testing.T) {
	type list = []status.CheckStatus
	passed := status.CheckStatus{Check: "http GET /", State: engine.StateUp, Outcome: "pass"}
	ready := status.CheckStatus{Check: "http GET /ready", State: engine.StateDown, Outcome: "fail"}
	db := status.CheckStatus{Check: "http GET /db", State: engine.StateDown, Outcome: "fail"}
	rising := status.CheckStatus{Check: "http GET /", State: engine.StateDown, Outcome: "pass"}
	for name, c := range map[string]struct {
		server engine.ServerStatus
		want   string
	}{
		"one of two":     {engine.ServerStatus{Checks: list{passed, ready}}, " [failed: http GET /ready]"},
		"two of three":   {engine.ServerStatus{Checks: list{ready, rising, db}}, " [failed: http GET /ready; http GET /db]"},
		"the only check": {engine.ServerStatus{Checks: list{ready}}, ""},
		"none":           {engine.ServerStatus{Checks: list{passed, passed}}, ""},
		"a replica":      {engine.ServerStatus{Checks: list{passed, db}, Standby: true}, ""},
	} {
		c.server.Reason = "the reason"
		var out strings.Builder
		printServers(&out, engine.ServiceStatus{Servers: []engine.ServerStatus{c.server}}, time.Now())
		if want := "the reason" + c.want + "\n"; !strings.HasSuffix(out.String(), want) {
			t.Errorf("%s: got\n%swant it to end in %q", name, &out, want)
		}
	}
}
