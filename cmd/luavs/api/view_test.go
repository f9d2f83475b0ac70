package api

import (
	"testing"

	"luavs/engine/status"
)

func TestABriefStatusKeepsTheChecksOfAFailingServer(t *testing.T) {
	passed, failed := status.CheckStatus{Outcome: "pass"}, status.CheckStatus{Outcome: "fail"}
	s := status.ServiceStatus{Servers: []status.ServerStatus{
		{Checks: []status.CheckStatus{passed, passed}},
		{Checks: []status.CheckStatus{passed, failed}},
	}}

	dropUnremarkableChecks(&s)

	for i, want := range []int{0, 2} {
		if got := len(s.Servers[i].Checks); got != want {
			t.Errorf("server %d: got %d checks, want %d", i, got, want)
		}
	}
}
