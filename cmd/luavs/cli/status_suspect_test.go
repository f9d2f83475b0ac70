package cli

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/summary"
	"luavs/ipvs"
)

// withSuspect returns the status of two servers that are up, of which the first is suspect.
func withSuspect(since time.Time) status.ServiceStatus {
	v := &model.ServiceView{Name: "web", Settled: true}
	v.Spec.ServiceKey = ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("10.0.0.1:80"))
	for n := 1; n <= 2; n++ {
		d := ipvs.Destination{Addr: netip.MustParseAddrPort(fmt.Sprintf("192.168.0.%d:80", n)), Weight: 5}
		v.Members = append(v.Members, d)
		v.Servers = append(v.Servers, &model.ServerView{
			Name: fmt.Sprint("web", n), Destination: d, Configured: 5, State: model.StateUp, Since: since.Add(-time.Hour),
		})
	}
	v.Suspects = []netip.AddrPort{v.Members[0].Addr}
	v.Servers[0].Suspect = model.Suspension{Since: since, Reason: "refused"}
	overrides := map[netip.AddrPort]string{v.Suspects[0]: "suspect: refused"}
	v.Override = func(c model.Choice) string { return overrides[c.Addr] }
	s := status.OfService(v)
	s.Servers[0].Why = []status.Reason{{Rule: "suspect", Text: "refused", Until: "it passes a check"}}
	return s
}

func TestSuspectIsShown(t *testing.T) {
	now := time.Now()
	s := withSuspect(now.Add(-2 * time.Minute))
	s.Explain()
	var out strings.Builder
	printService(&page{out: &out}, s, now, countManyMembers)
	serverStory{Name: s.Name, Server: s.Servers[0]}.print(&page{out: &out}, now)
	serviceStory{Decision: s.Decision}.printChoices(&page{out: &out})
	if err := json.NewEncoder(&out).Encode(s.Servers[0]); err != nil {
		t.Fatal(err)
	}
	got := strings.Join(strings.Fields(out.String()), " ")
	for _, want := range []string{
		"PROBLEM suspect for over a minute, but not down: refused (web1)",
		"no new clients: 192.168.0.1:80 nat weight 0",
		"web1 192.168.0.1:80 suspect 2m0s 0 (configured 5) 0 0 refused",
		"suspect for 2m0s: refused (web1 192.168.0.1:80 in web) It is not in rotation. Rule suspect applies until it passes a check.",
		"no suspect: refused",
		`"effective_weight":0,"state":"up"`,
		`"reason":"refused","weight":5,"lasting":true}`,
	} {
		if !strings.Contains(got, want) {
			t.Errorf("no %q in:\n%s", want, out.String())
		}
	}
}

func TestASuspectIsNoProofThatAllIsWell(t *testing.T) {
	for age, want := range map[time.Duration]string{0: "suspect: refused (web1)", 2 * time.Minute: "suspect for over a minute, but not down: refused (web1)"} {
		s := withSuspect(time.Now().Add(-age))
		if got := summary.OfService("", &s); got.Condition != assess.Warn || got.Problem != want {
			t.Errorf("suspect for %v: got %s, %q; want a warning, %q", age, got.Condition, got.Problem, want)
		}
	}
}
