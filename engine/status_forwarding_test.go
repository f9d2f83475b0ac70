package engine

import (
	"slices"
	"testing"
	"time"

	"luavs/engine/tabletest"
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
			if !slices.Equal(got.Servers, tabletest.Members(wantServers)) || len(got.Failing) != failing {
				t.Errorf("got %v with %v failing, want %s with %d", got.Servers, got.Failing, wantServers, failing)
			}
		})
	}
}
