package cli

import (
	"strings"
	"testing"
	"time"

	"luavs/cmd/luavs/doctor"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
)

func TestWhyShowsOnlyTheProblemsThatConcernAVirtualServer(t *testing.T) {
	shop := status.ServiceStatus{Name: "shop", BackupOf: "vrrp web", Servers: []status.ServerStatus{{Name: "web1", Addr: "192.168.0.1:80"}}}
	for _, tt := range []struct {
		problem problem.Problem
		want    bool
	}{
		{problem.Problem{Name: problem.ChecksLate, Policy: "a/site.lua"}, true},
		{problem.Problem{Name: problem.ChecksLate, Policy: "b/site.lua"}, false},
		{problem.Problem{Name: problem.ChecksLate, Policy: "a/site.lua", Silenced: true}, false},
		{problem.Problem{Name: problem.PolicyRejected, Part: "a/site.lua"}, true},
		{problem.Problem{Name: problem.PolicyRejected, Part: "b/site.lua"}, false},
		{problem.Problem{Name: problem.VIPUnfit, VIP: "vrrp web"}, true},
		{problem.Problem{Name: problem.VIPUnfit, VIP: "vrrp mail"}, false},
		{problem.Problem{Name: problem.Name(doctor.NoServer), Services: []string{"shop"}}, true},
		{problem.Problem{Name: problem.Name(doctor.NoServer), Services: []string{"mail"}}, false},
		{problem.Problem{Name: problem.StateLost}, false},
	} {
		tt.problem.Evidence = "the evidence"
		policy := status.PolicyStatus{Name: "a/site.lua", Services: []status.ServiceStatus{shop}}
		all := status.Status{Open: []problem.Problem{tt.problem}, Policies: []status.PolicyStatus{policy}}
		var out strings.Builder

		findServers(all, "web1", "")[0].print(&page{out: &out}, time.Time{})

		text := out.String()
		if strings.Contains(text, "the evidence") != tt.want || !strings.Contains(text, "not the master of vrrp web") {
			t.Errorf("%+v: want it shown: %v, got\n%s", tt.problem, tt.want, text)
		}
	}
}

// No rule applies to a server that is up and serves while its policy fails.
func TestWhyShowsAnOverrideUnlessRulesExplainTheServer(t *testing.T) {
	for _, rules := range [][]status.Reason{nil, {{Rule: "fail-open"}}} {
		story := serverStory{Server: status.ServerStatus{Why: rules}, Override: "the override"}
		var out strings.Builder

		story.print(&page{out: &out}, time.Time{})

		if want := len(rules) == 0; strings.Contains(out.String(), story.Override) != want {
			t.Errorf("with the rules %v: want the override shown: %v, got\n%s", rules, want, &out)
		}
	}
}

func TestOnlyAServerThatIsUpIsCalledDegraded(t *testing.T) {
	for want, server := range map[string]status.ServerStatus{
		"up for 0s":       {State: model.StateUp},
		"degraded for 0s": {State: model.StateUp, Degraded: true},
		"down for 0s":     {State: model.StateDown, Degraded: true},
	} {
		server.Since = time.Unix(1, 0)

		if got := stateWithAge(server, server.Since); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
