package cli

import (
	"testing"

	"luavs/engine/outlook"
	"luavs/engine/status"
)

func TestThePluginIgnoresFindingsOfOtherVirtualServers(t *testing.T) {
	for _, c := range []struct {
		affected []string
		want     string
	}{
		{[]string{"mail"}, "All is well"},
		{[]string{"mail", "web"}, "Clients of web are affected"},
		{[]string{"tcp 10.0.0.1:80"}, "Clients of tcp 10.0.0.1:80 are affected"},
		{nil, "Clients are affected"},
	} {
		web := status.ServiceStatus{Name: "web", Service: "tcp 10.0.0.1:80", Settled: true, Monitor: true}
		selected := status.Status{
			Policies: []status.PolicyStatus{{Name: "web.lua", Services: []status.ServiceStatus{web}}},
			Findings: []status.Finding{{Name: "vip-missing", Severity: status.SeverityProblem, Services: c.affected}},
		}
		selected.Open = outlook.DirectorProblems(selected)
		if got := healthOf(withOwnProblems(selected)).Title; got != c.want {
			t.Errorf("a finding about %v: got %q, want %q", c.affected, got, c.want)
		}
	}
}
