package cli

import (
	"strings"
	"testing"
	"time"

	"luavs/cmd/luavs/internal/diagnosis"
	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/status"
)

func TestWhyShowsOnlyTheProblemsThatConcernAVirtualServer(t *testing.T) {
	shop := status.ServiceStatus{Name: "shop", BackupOf: "vrrp web", Servers: []status.ServerStatus{{Name: "web1", Addr: "192.168.0.1:80"}}}
	for _, tt := range []struct {
		problem model.Problem
		want    bool
	}{
		{model.Problem{Name: model.ProblemChecksLate, Policy: "a/site.lua"}, true},
		{model.Problem{Name: model.ProblemChecksLate, Policy: "b/site.lua"}, false},
		{model.Problem{Name: model.ProblemChecksLate, Policy: "a/site.lua", Silenced: true}, false},
		{model.Problem{Name: model.ProblemPolicyRejected, Part: "a/site.lua"}, true},
		{model.Problem{Name: model.ProblemPolicyRejected, Part: "b/site.lua"}, false},
		{model.Problem{Name: model.ProblemVIPUnfit, VIP: "vrrp web"}, true},
		{model.Problem{Name: model.ProblemVIPUnfit, VIP: "vrrp mail"}, false},
		{model.Problem{Name: model.ProblemName(diagnosis.NoServer), Services: []string{"shop"}}, true},
		{model.Problem{Name: model.ProblemName(diagnosis.NoServer), Services: []string{"mail"}}, false},
		{model.Problem{Name: model.ProblemStateLost}, false},
	} {
		tt.problem.Evidence = "the evidence"
		policy := status.PolicyStatus{Name: "a/site.lua", Services: []status.ServiceStatus{shop}}
		all := status.Status{Open: []model.Problem{tt.problem}, Policies: []status.PolicyStatus{policy}}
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
