package control

import (
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

func TestALastResortServesUnlessAnotherServerCanTakeOver(t *testing.T) {
	lastResort := model.DynamicServer{Addr: ipvstest.RIP(3), Weight: 1, AdminState: model.AdminDrain, LastResort: true}
	prefersLastResort := decideFunc(func(v *model.ServiceView) ([]ipvs.Destination, error) {
		up := upServers(v)
		return up[max(0, len(up)-1):], nil
	})
	tests := map[string]struct {
		probe   check.Check
		weight  int
		decider model.Decider
		want    model.State
	}{
		"the other serves":        {passes, 1, nil, model.StateDraining},
		"the other is a backup":   {passes, 1, prefersLastResort, model.StateDraining},
		"the other is down":       {fails, 1, nil, model.StateUp},
		"the other has no weight": {passes, 0, nil, model.StateUp},
	}
	for name, tt := range tests {
		withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
			config := farm(tt.probe)
			web := &config.Services[0]
			web.Servers = web.Servers[:1]
			web.Servers[0].Destination.Weight = tt.weight
			web.Decider = tt.decider
			pods := model.Discovery{ID: "pods", Source: sourceOf(lastResort), Every: time.Hour, Timeout: time.Second}
			web.Sources = []model.Discovery{pods}

			mustLoad(t, e, config)
			advance(10 * time.Second)

			if got := firstServiceStatus(t, e).Servers[1].State; got != tt.want {
				t.Errorf("%s: the last resort is %v, want %v", name, got, tt.want)
			}
		})
	}
}
