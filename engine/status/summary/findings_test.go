package summary

import (
	"testing"

	"luavs/engine/status"
)

func TestTheVerdictNamesTheVirtualServersOfAllFindings(t *testing.T) {
	finding := func(name status.FindingName, services ...string) status.Finding {
		return status.Finding{Name: name, Severity: status.SeverityProblem, Services: services, Effect: "Clients wait.", Evidence: "seen"}
	}
	for want, findings := range map[string][]status.Finding{
		"Clients of web are affected. Clients wait (seen)": {finding("vip-missing", "web")},
		"Clients of dns, web are affected. Clients wait (seen); also found: no-server": {
			finding("vip-missing", "web"), finding("vip-missing", "dns"), finding("no-server", "dns"),
		},
		"Clients are affected. Clients wait (seen); also found: conntrack-full": {finding("vip-missing", "web"), finding("conntrack-full")},
	} {
		if got := new(Tally).Summary(status.Status{Findings: findings}).String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
