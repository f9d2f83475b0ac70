package model

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

var (
	web1 = netip.MustParseAddrPort("192.168.0.1:80")
	web2 = netip.MustParseAddrPort("192.168.0.2:80")
	web3 = netip.MustParseAddrPort("192.168.0.3:80")

	shop = ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("10.0.0.1:80"))}
	noon = time.Date(2030, time.March, 1, 12, 0, 0, 0, time.UTC)
)

// describe returns the sorted names of the parts of an assessment that are true.
func describe(a Assessment) string {
	parts := map[string]bool{
		"serving": a.Serving, "dependable": a.Dependable, "failed": a.Failed, "standby": a.Standby,
		"starting": a.Starting, "degraded": a.Degraded, "unchecked": a.Unchecked, "suspect": a.Suspect,
		"undecided": a.Undecided, "kept-out-by-" + string(a.KeptOutBy): a.KeptOut,
	}
	var names []string
	for name, isTrue := range parts {
		if isTrue {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

// healthyService returns a service whose only server, web1, is up and in rotation.
func healthyService() (*ServiceView, *ServerView) {
	dest := ipvs.Destination{Addr: web1, Weight: 1}
	srv := &ServerView{
		Destination: dest, Configured: 1, State: StateUp, Health: StateUp,
		Checks: []CheckView{{At: noon, Last: check.Result{Outcome: check.Pass}}},
	}
	return &ServiceView{Spec: shop, Settled: true, Servers: []*ServerView{srv}, Members: []ipvs.Destination{dest}}, srv
}

// circumstances are the ways in which a test can change a healthyService.
var circumstances = map[string]func(*ServiceView, *ServerView){
	"out":            func(v *ServiceView, _ *ServerView) { v.Members = nil },
	"at-zero":        func(v *ServiceView, _ *ServerView) { v.Members[0].Weight = 0 },
	"unsettled":      func(v *ServiceView, _ *ServerView) { v.Settled = false },
	"deciding":       func(v *ServiceView, _ *ServerView) { v.Deciding = true },
	"policy-fails":   func(v *ServiceView, _ *ServerView) { v.Basis.Error = "broken" },
	"named":          func(v *ServiceView, _ *ServerView) { v.Standby = []netip.AddrPort{web1} },
	"suspected":      func(v *ServiceView, _ *ServerView) { v.Suspects = []netip.AddrPort{web1} },
	"postponed":      func(v *ServiceView, s *ServerView) { v.Held = []ipvs.Destination{s.Destination} },
	"not-added":      func(v *ServiceView, _ *ServerView) { v.Rejected = &ipvs.Entry{} },
	"guest":          func(v *ServiceView, _ *ServerView) { v.Servers = nil },
	"weightless":     func(_ *ServiceView, s *ServerView) { s.Configured, s.Destination.Weight = 0, 0 },
	"down":           func(_ *ServiceView, s *ServerView) { s.State, s.Health = StateDown, StateDown },
	"by-check":       func(_ *ServiceView, s *ServerView) { s.WhyDown = CheckFailed },
	"by-role":        func(_ *ServiceView, s *ServerView) { s.WhyDown = OtherRole },
	"orphaned":       func(_ *ServiceView, s *ServerView) { s.WhyDown = NoPrimary },
	"unconfirmed":    func(_ *ServiceView, s *ServerView) { s.Unconfirmed = true },
	"resumed":        func(_ *ServiceView, s *ServerView) { s.State = StateUnknown },
	"slow":           func(_ *ServiceView, s *ServerView) { s.Checks[0].Last.Outcome = check.Degraded },
	"error":          func(_ *ServiceView, s *ServerView) { s.Checks[0].Last.Outcome = check.Unknown },
	"combined-error": func(_ *ServiceView, s *ServerView) { s.Combined = &check.Result{} },
	"no-checks":      func(_ *ServiceView, s *ServerView) { s.Checks = nil },
	"new": func(_ *ServiceView, s *ServerView) {
		s.State, s.Health = StateUnknown, StateUnknown
		s.Checks[0] = CheckView{}
	},
	"seen-up": func(v *ServiceView, _ *ServerView) {
		v.Basis.LastGood = &DecisionRecord{Choices: []Choice{{Addr: web1, State: StateUp}}}
	},
	"not-removed": func(v *ServiceView, s *ServerView) {
		v.Rejected = plan.NewEntry(v.Spec, []ipvs.Destination{s.Destination}, nil)
	},
	"drained": func(_ *ServiceView, s *ServerView) {
		s.State = StateDraining
		s.AdminState = AdminState{Kind: AdminDrain, Owner: OwnerOperator}
	},
}

func TestAssess(t *testing.T) {
	for given, want := range map[string]string{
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

		"out down orphaned":             "",
		"out down by-role unconfirmed":  "standby starting",
		"out down by-check unconfirmed": "failed",

		"deciding seen-up":                "dependable serving",
		"deciding seen-up down by-check":  "failed serving undecided",
		"deciding":                        "dependable serving undecided",
		"deciding policy-fails":           "dependable serving",
		"deciding policy-fails unsettled": "dependable serving undecided",
	} {
		service, srv := healthyService()
		for name := range strings.FieldsSeq(given) {
			circumstances[name](service, srv)
		}

		if got := describe(service.Assess(web1)); got != want {
			t.Errorf("given %q: got %q, want %q", given, got, want)
		}
	}
}
