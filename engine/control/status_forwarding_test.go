package control

import (
	"slices"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/control/request"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

func TestForwardingHasTheServersInRotationOrElseAll(t *testing.T) {
	for failing, wantServers := range map[int]string{0: "1=1 2=3", 1: "2=3", 2: "1=1 2=3"} {
		withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
			config := farm(passes)
			for _, srv := range config.Services[0].Servers[:failing] {
				srv.Checks[0].Probe = fails
			}
			mustLoad(t, e, config)
			advance(10 * time.Second)

			all, err := e.Forwarding(t.Context())

			must(t, err)
			got := all[0]
			if !slices.Equal(got.Servers, ipvstest.Members(wantServers)) || len(got.Failing) != failing {
				t.Errorf("got %v with %v failing, want %s with %d", got.Servers, got.Failing, wantServers, failing)
			}
		})
	}
}

// A force overrules a wrong answer, so only the traffic can show whether that server works.
func TestAForcedServerCountsAsFailingOnlyIfItIsDead(t *testing.T) {
	for cause, want := range map[check.Cause]int{check.Refused: 1, check.Status: 0} {
		withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
			config := farm(passes)
			config.Services[0].Servers[0].Checks[0].Probe = always(check.Result{Outcome: check.Fail, Cause: cause})
			mustLoad(t, e, config)
			advance(time.Minute)
			mustCommand(t, e, request.Command{Do: request.DoForce, Server: "a", For: "1h"})
			advance(time.Second)

			all, err := e.Forwarding(t.Context())

			must(t, err)
			if got := all[0].Failing; len(got) != want {
				t.Errorf("%v: got %v failing, want %d", cause, got, want)
			}
		})
	}
}
