package model

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/plan"
	"luavs/ipvs"
)

// words returns the parts of an assessment that hold.
func words(a Assessment) string {
	var all []string
	for word, holds := range map[string]bool{
		"serving": a.Serving, "dependable": a.Dependable, "failed": a.Failed, "standby": a.Standby, "starting": a.Starting,
		"degraded": a.Degraded, "unchecked": a.Unchecked, "suspect": a.Suspect, "kept-out-by-" + string(a.KeptOutBy): a.KeptOut,
	} {
		if holds {
			all = append(all, word)
		}
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

func TestAssess(t *testing.T) {
	dest := ipvs.Destination{Addr: netip.MustParseAddrPort("192.168.0.1:80"), Weight: 1}
	addrs := []netip.AddrPort{dest.Addr}
	// Each changes a server that is up and in rotation.
	changes := map[string]func(*ServiceView, *ServerView){
		"out":            func(v *ServiceView, _ *ServerView) { v.Members = nil },
		"at-zero":        func(v *ServiceView, _ *ServerView) { v.Members[0].Weight = 0 },
		"unsettled":      func(v *ServiceView, _ *ServerView) { v.Settled = false },
		"named":          func(v *ServiceView, _ *ServerView) { v.Standby = addrs },
		"suspected":      func(v *ServiceView, _ *ServerView) { v.Suspects = addrs },
		"postponed":      func(v *ServiceView, _ *ServerView) { v.Held = []ipvs.Destination{dest} },
		"not-added":      func(v *ServiceView, _ *ServerView) { v.Rejected = &ipvs.Entry{} },
		"not-removed":    func(v *ServiceView, _ *ServerView) { v.Rejected = plan.NewEntry(v.Spec, []ipvs.Destination{dest}, nil) },
		"guest":          func(v *ServiceView, _ *ServerView) { v.Servers = nil },
		"weightless":     func(_ *ServiceView, s *ServerView) { s.Configured, s.Destination.Weight = 0, 0 },
		"down":           func(_ *ServiceView, s *ServerView) { s.State, s.Health = health.StateDown, health.StateDown },
		"by-check":       func(_ *ServiceView, s *ServerView) { s.WhyDown = CheckFailed },
		"by-role":        func(_ *ServiceView, s *ServerView) { s.WhyDown = OtherRole },
		"resumed":        func(_ *ServiceView, s *ServerView) { s.State = health.StateUnknown },
		"new":            func(_ *ServiceView, s *ServerView) { s.State, s.Health, s.Checks[0] = 0, 0, CheckView{} },
		"slow":           func(_ *ServiceView, s *ServerView) { s.Checks[0].Last.Outcome = checks.Degraded },
		"error":          func(_ *ServiceView, s *ServerView) { s.Checks[0].Last.Outcome = checks.Unknown },
		"combined-error": func(_ *ServiceView, s *ServerView) { s.Combined = &checks.Result{} },
		"no-checks":      func(_ *ServiceView, s *ServerView) { s.Checks = nil },
		"drained": func(_ *ServiceView, s *ServerView) {
			s.State, s.Mark = health.StateDraining, Mark{Kind: MarkDrain, Owner: OwnerOperator}
		},
	}
	for server, want := range map[string]string{
		"":                           "dependable serving",
		"slow":                       "degraded dependable serving",
		"no-checks":                  "dependable serving unchecked",
		"error":                      "dependable serving unchecked",
		"combined-error":             "dependable serving unchecked",
		"suspected":                  "suspect",
		"guest":                      "serving",
		"out":                        "standby",
		"at-zero":                    "standby",
		"out unsettled":              "",
		"out weightless":             "",
		"weightless":                 "serving",
		"out postponed":              "serving",
		"not-added":                  "",
		"out not-removed":            "serving",
		"out new":                    "starting",
		"out resumed":                "starting",
		"out resumed error":          "unchecked",
		"out down":                   "starting",
		"out down by-check":          "failed",
		"out down by-check slow":     "failed",
		"down by-check":              "failed serving",
		"out down by-check named":    "standby",
		"out down by-role":           "standby",
		"out down by-role unsettled": "standby",
		"down by-role":               "serving",
		"out drained":                "kept-out-by-operator",
		"out new drained":            "kept-out-by-operator",
		"out down by-role drained":   "kept-out-by-operator",
		"out down by-check drained":  "failed kept-out-by-operator",
	} {
		srv := &ServerView{
			Destination: dest, Configured: 1, State: health.StateUp, Health: health.StateUp,
			Checks: []CheckView{{At: time.Now(), Last: checks.Result{Outcome: checks.Pass}}},
		}
		v := &ServiceView{Settled: true, Servers: []*ServerView{srv}, Members: []ipvs.Destination{dest}}
		v.Spec.ServiceKey = ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("10.0.0.1:80"))
		for name := range strings.FieldsSeq(server) {
			changes[name](v, srv)
		}
		if got := words(v.Assess(dest.Addr)); got != want {
			t.Errorf("%q: got %q, want %q", server, got, want)
		}
	}
}
