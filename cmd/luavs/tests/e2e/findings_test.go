package e2e

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"luavs/cmd/luavs/top"
	"luavs/engine/status"
	"luavs/engine/status/summary"
	"luavs/internal/testkit/servertest"
)

// A diagnosedShop has a finding until it is fixed. A real daemon has findings only on a kernel with IPVS.
type diagnosedShop struct {
	top.Daemon
	fixed atomic.Bool
}

func (d *diagnosedShop) View(_ context.Context, q summary.Query) (summary.View, error) {
	shop := status.ServiceStatus{Name: "shop", Service: "tcp 10.0.0.1:80", Settled: true, Members: []status.MemberStatus{{Weight: 1}}}
	all := status.Status{Now: time.Now(), Findings: []status.Finding{{Name: "harmless", Severity: status.SeverityHint}}}
	if !d.fixed.Load() {
		shop.Findings = []status.FindingName{"nat-return-path"}
		all.Findings = []status.Finding{{
			Name: "nat-return-path", Severity: status.SeverityProblem, Services: []string{"shop"}, Effect: "Clients get no response.",
			Evidence: markup, Fix: []string{"ip route replace default via 192.168.0.254"}, FixOn: "192.168.0.1",
		}}
	}
	all.Policies = []status.PolicyStatus{{Name: "web.lua", Services: []status.ServiceStatus{shop}}}
	return summary.Look(status.StreamOf(all), nil, q)
}

func TestFindingsInTop(t *testing.T) {
	var screen strings.Builder
	if err := top.Once(t.Context(), &diagnosedShop{}, &screen); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"x Clients of shop are affected", "x nat-return-path: ", "Fix on 192.168.0.1: ip route", "x shop"} {
		if !strings.Contains(screen.String(), want) {
			t.Errorf("want %q in\n%s", want, &screen)
		}
	}
}

func TestFindingsInABrowser(t *testing.T) {
	servertest.Installed(t, "chromium")
	shop := &diagnosedShop{}
	b := newBrowser(t)
	b.openViews(shop.View)
	b.until(`document.title === "✖ Clients of shop are affected – LuaVS"`)
	b.shows("problems", "Clients get no response ("+markup+")")
	b.shows("problems", "nat-return-path. Run this on 192.168.0.1:")
	b.shows("problems", "ip route replace default via 192.168.0.254")
	b.shows("services", "does not serve all clients: nat-return-path")
	b.resize(360)
	b.until(`document.documentElement.scrollWidth <= 360 && !document.querySelector("img")`)
	shop.fixed.Store(true)
	b.until(`document.title === "All is well – LuaVS" && !document.querySelector(".problem")`)
	b.shows("verdict", "HINT harmless")
	if len(b.console) > 0 {
		t.Error(b.console)
	}
}
