package rotation

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
)

// withDoubted returns the service of a scene with a further server for each doubt, which is also its name. Those
// servers pass their own checks, and fail in their registry.
func withDoubted(c scene, role model.Role, doubts ...model.Doubt) Service {
	s := c.service()
	for _, doubt := range doubts {
		decl := &model.Server{Name: string(doubt), Destination: ipvstest.Dest(fmt.Sprint(len(s.Servers)+1, "=1"))}
		decl.Checks = []model.Check{{Role: role, Limits: model.HealthLimits{Rise: 1, Fall: 1}}}
		passed := monitor.FromResult(&decl.Checks[0], check.Result{Outcome: check.Pass}, s.Now)
		srv := server.New(s.Decl, server.Declaration{Server: decl, Failing: true, Doubt: doubt})
		srv.UseResults(context.Background(), []*monitor.Monitor{passed})
		srv.Update(model.AdminState{}, s.Now)
		s.Servers = append(s.Servers, srv)
	}
	s.Find = s.Servers.Find
	return s
}

// resolve applies the doubts as the engine does, and names the servers that are up afterwards.
func resolve(d *Doubts, s Service) string {
	for _, srv := range d.Resolve(s) {
		srv.Update(model.AdminState{}, s.Now)
	}
	var up []string
	for _, srv := range s.Servers {
		if srv.State() == model.StateUp {
			up = append(up, srv.Declared().Name)
		}
	}
	return strings.Join(up, " ")
}

func TestTheMostPromisingDoubtedServerIsUpOnlyIfItIsNeeded(t *testing.T) {
	tests := []struct {
		name  string
		scene scene
		role  model.Role
		want  string
	}{
		{name: "another is up", scene: scene{servers: "1", present: "2=1"}, want: "1"},
		{name: "no other is up", scene: scene{servers: "1:down"}, want: "agent"},
		{"the active primary", scene{servers: "1", present: "2=1"}, model.RolePrimary, "1 stale"},
	}
	for _, tt := range tests {
		s := withDoubted(tt.scene, tt.role, model.DoubtStale, model.DoubtAgent)
		if got := resolve(&Doubts{}, s); got != tt.want {
			t.Errorf("%s: %q are up, want %q", tt.name, got, tt.want)
		}
	}
}

func TestADoubtedServerIsOfferedIfThePolicySelectsNoOther(t *testing.T) {
	for selected, want := range map[string]string{"1=1": "1", "": "1 agent"} {
		s := withDoubted(scene{servers: "1"}, model.RoleReplica, model.DoubtAgent)
		var d Doubts
		resolve(&d, s)

		d.Reconsider(s, ipvstest.Members(selected))

		if got := resolve(&d, s); got != want {
			t.Errorf("after selecting %q: %q are up, want %q", selected, got, want)
		}
	}
}
