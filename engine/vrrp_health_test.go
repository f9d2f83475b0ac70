package engine

import (
	"testing"
	"time"

	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/vrrp"
	"luavs/ipvs"
)

func TestTheHealthOfADirectorFollowsItsChecks(t *testing.T) {
	halfDown := farm(passes)
	halfDown.Services[0].Servers[0].Checks[0].Probe = fails
	falling := farmWith(func(c *model.Check) {
		c.Probe = fails
		c.Initial = health.InitialFullyUp
		c.Limits.Fall = 100
	})
	tests := map[string]struct {
		config model.Config
		policy string
		want   vrrp.Health
	}{
		"one server is up":             {halfDown, "farm", vrrp.Health{}},
		"no checks":                    {farms(1), "farm", vrrp.Health{}},
		"all are falling":              {falling, "farm", vrrp.Health{Failing: true}},
		"all are down":                 {farm(fails), "farm", vrrp.Health{NoneUp: true}},
		"a policy without services":    {farm(fails), "vips", vrrp.Health{NoneUp: true}},
		"a policy with other services": {farm(fails), "other", vrrp.Health{}},
	}
	for name, tt := range tests {
		withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
			other := farms(2)
			other.Name = "other"
			mustLoad(t, e, tt.config, other, model.Config{Name: "vips"})
			advance(10 * time.Second)

			got, err := e.Health(t.Context(), tt.policy)

			must(t, err)
			got.Changes = 0
			if got != tt.want {
				t.Errorf("%s: got %+v, want %+v", name, got, tt.want)
			}
		})
	}
}
