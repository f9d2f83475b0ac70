package summary

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
)

var now = time.Unix(1e9, 0)

// service has a server for each of . (up), x (down), X (down, in rotation), 0 (down, with weight 0) and
// v (draining), d (drained), m (maintenance), w (weight 0 by a command) and u (unchecked).
// c is down by a check, and r only in its registry.
// S is a sorry server, Q a lost quorum, M makes it a monitor, ? unsettled, ! has a problem.
func service(name, letters string) status.ServiceStatus {
	s := status.ServiceStatus{Name: name, Service: "tcp " + name, Settled: true}
	for i, c := range letters {
		srv := status.ServerStatus{Name: fmt.Sprint(name, i+1), Addr: fmt.Sprint(i), State: model.StateDown, Reason: "refused", Since: now.Add(-4 * time.Minute)}
		if weight, isMember := map[rune]int{'.': 1, 'u': 1, 'X': 1, 'S': 1, '0': 0}[c]; isMember {
			s.Members = append(s.Members, status.MemberStatus{Addr: srv.Addr, Weight: weight, Guest: c == 'S'})
		}
		switch c {
		case '.':
			srv.State = model.StateUp
		case 'X':
			srv.Failed, srv.Serving = true, true
		case 'r':
			srv.Checks = []status.CheckStatus{{State: model.StateUp}}
		case 'c':
			srv.Checks = []status.CheckStatus{{State: model.StateDown}}
		case 'u':
			srv.State, srv.Unchecked = model.StateUp, true
		case 'w':
			srv.State, srv.DeclaredWeight = model.StateUp, new(1)
		case 'm':
			srv.State, srv.Reason = model.StateMaintenance, "disk"
		case 'd':
			srv.State, srv.Reason, srv.AdminState = model.StateDraining, "disk", &model.AdminState{Out: now}
		case 'v':
			srv.State, srv.Reason, srv.AdminState = model.StateDraining, "disk", &model.AdminState{By: "maria"}
		case 'Q', 'M', '?', '!', 'S':
			s.Quorum, s.Problem = map[rune]model.Quorum{'Q': model.QuorumLost}[c], map[rune]string{'!': "no memory"}[c]
			s.Reported = problem.If(problem.DecisionProblem, s.Problem)
			s.Monitor, s.Settled = c == 'M', c != '?'
			continue
		}
		s.Servers = append(s.Servers, srv)
	}
	return s
}

func site(services ...string) status.Status {
	p := status.PolicyStatus{Name: "p.lua"}
	for i, letters := range services {
		p.Services = append(p.Services, service(string(rune('a'+i)), letters))
	}
	return status.Status{Now: now, Policies: []status.PolicyStatus{p}}
}

func TestVerdicts(t *testing.T) {
	refused, isolated, failing := site(".x"), site(".."), site(".v")
	refused.SetOpen([]problem.Problem{problem.New(problem.PolicyRejected, "p.lua:3: oops\nmore").About("p.lua")})
	isolated.Policies[0].Isolated = true
	isolated.Reported = problem.If(problem.Isolated, "none for 4s")
	failing.Reported = problem.If(problem.FunctionFailed, "f failed")
	isolated.Reported[0].Policy, failing.Reported[0].Policy = "p.lua", "p.lua"
	for want, s := range map[string]status.Status{
		"well: All is well. 3 of 3 servers up":                                                                            site("..", "."),
		"well: All is well. 0 of 0 servers up":                                                                            site("S"),
		"well: All is well. 2 of 3 servers up, 1 unchecked":                                                               site("..u"),
		"well: All is well. 2 servers unchecked":                                                                          site("uu"),
		"hand: a has 1 of 2 servers up. 1 server drained for 4m: disk (a2)":                                               site(".d"),
		"hand: 2 virtual servers have servers drained or in maintenance. 3 servers in maintenance for 4m: disk":           site(".m", ".mm"),
		"bad: Clients of 2 virtual servers are affected. 2 servers down for 4m: refused; 2 other servers down":            site("x", "x", ".xx"),
		"hand: a has 2 of 2 servers up, 1 of them at weight 0. 1 server at weight 0: set by a command (a2)":               site(".w"),
		"well: Starting. Waiting for the first check results of 1 virtual server":                                         site("?"),
		"hand: a has 1 of 2 servers up. 1 server draining for 4m by maria: disk (a2)":                                     site(".v"),
		"warn: a has 1 of 3 servers up. 1 server down for 4m: refused (a3); 1 server draining for 4m by maria: disk (a2)": site(".vx"),
		"warn: 2 virtual servers need attention. 3 servers down for 4m: refused":                                          site(".x", ".xx"),
		"warn: a has 0 of 1 server up. 1 server down for 4m: refused (a1)":                                                site("xM"),
		"warn: a has a problem. no memory":                                                                                site(".!"),
		"warn: 1 policy file not applied. p.lua:3: oops":                                                                  refused,
		"warn: LuaVS has a problem. p.lua: f failed":                                                                      failing,
		"warn: No policy is active. LuaVS is running, but manages no virtual servers":                                     {},
		"bad: b is on its sorry server. 5 servers down for 4m: refused (b1, b2, b3 and 2 more)":                           site(".x", "xxxxxS"),
		"bad: a has no server in rotation. 1 server down for 4m: refused (a1)":                                            site("0"),
		"bad: a has no server in rotation. 1 server draining for 4m by maria: disk (a1)":                                  site("v"),
		"bad: a has too few servers up. 1 server down for 4m: refused (a2)":                                               site(".xQ"),
		"bad: a sends clients to servers that are down. 1 server down for 4m: refused (a1)":                               site("X"),
		"bad: Clients of 2 virtual servers are affected. 2 servers down for 4m: refused":                                  site("x", "xSQ"),
		"bad: No server responds to this director. none for 4s":                                                           isolated,
	} {
		v, err := Look(status.StreamOf(s), nil, Query{})
		if got := fmt.Sprintf("%s: %v", v.Summary.Condition, v.Summary); got != want || err != nil {
			t.Errorf("got  %s, %v\nwant %s", got, err, want)
		}
	}
}

func TestAServerThatMaxChangeKeepsIsNoSorryServer(t *testing.T) {
	// The removal of the second member is delayed.
	for letters, want := range map[string]string{
		"rS":  "has no server that is known to be up",
		"cS":  "has no server that is known to be up",
		"xS":  "has no server that is known to be up",
		"xSQ": "has too few servers up",
		"xX":  "sends clients to servers that are down",
	} {
		s := service("a", letters)
		s.Postponed = []string{"1"}

		got, _ := assess.FirstNamed(OfService("p.lua", &s).Open, problem.ServiceAffected)

		if got.Effect != want {
			t.Errorf("%s: got %q, want %q", letters, got.Effect, want)
		}
	}
}

// A policy can keep its quorum and still give no server any clients, as policy.weighted does with weights of 0.
func TestTheSorryPageIsAnOutageEvenWithAQuorum(t *testing.T) {
	s := service("a", "S")
	s.Quorum = model.QuorumGained
	s.Members[0].SorryPage = true
	s.Servers = []status.ServerStatus{{Name: "a1", Addr: "1", State: model.StateUp, Standby: true}}

	got := OfService("p.lua", &s)

	if got.Condition != assess.Bad || got.Summary != "is on its sorry page" {
		t.Errorf("got the condition %s and the summary %q", got.Condition, got.Summary)
	}
}

func TestRemovedServersCountByTheirChecks(t *testing.T) {
	for _, tt := range []struct{ listed, removed, effect, command string }{
		{listed: "x", removed: "."},
		{listed: "..", removed: "X"},
		{listed: "x", removed: "u", effect: "has no server that is known to be up"},
		{listed: "", removed: "X", effect: "has no server that is known to be up"},
		{listed: ".", removed: ".XX", effect: "sends clients to servers that are down", command: "luavs drain 2 3 --service 'tcp a' --for 1m"},
		{listed: ".", removed: strings.Repeat("X", 100), effect: "sends clients to servers that are down", command: "luavs reload"},
	} {
		s := service("a", tt.listed+tt.removed)
		for i, srv := range s.Servers {
			s.Servers[i].Serving = srv.Serving || srv.State == model.StateUp
		}
		s.Servers, s.Removed = s.Servers[:len(tt.listed)], s.Servers[len(tt.listed):]
		for i, srv := range s.Removed {
			s.Members[len(s.Members)-1-i].Guest = true
			s.Postponed = append(s.Postponed, srv.Addr)
		}

		got, _ := assess.FirstNamed(OfService("p.lua", &s).Open, problem.ServiceAffected)

		if _, command, _ := strings.Cut(got.Evidence, "run: "); got.Effect != tt.effect || command != tt.command {
			t.Errorf("%+v: got %q with the evidence %q", tt, got.Effect, got.Evidence)
		}
	}
}

func TestRowsOfAQuery(t *testing.T) {
	for q, want := range map[Query]string{
		{Limit: 2}: "fb+4", {Limit: 9}: "fbdace+0", {Limit: 9, Trouble: true}: "fbd+0", {Limit: 2, Sort: "name"}: "ab+4", {Limit: 9, Find: "DISK"}: "d+0",
	} {
		v, _ := Look(status.StreamOf(site(".", ".x", ".", ".v", ".", "x")), nil, q)
		got := ""
		for _, r := range v.Rows {
			got += r.Name
		}
		got += fmt.Sprint("+", v.More)
		if got != want || v.Summary.Totals.Servers != 8 {
			t.Errorf("%+v: got %s, want %s; %+v", q, got, want, v.Summary.Totals)
		}
	}
}

func TestOnlyALargeSiteIsRefreshedLessOften(t *testing.T) {
	for servers, want := range map[int]time.Duration{0: time.Second, 2000: time.Second, 5000: 3 * time.Second} {
		v, _ := Look(status.StreamOf(site(strings.Repeat(".", servers))), nil, Query{})
		if got := v.Refresh(); got != want {
			t.Errorf("%d servers: got %v, want %v", servers, got, want)
		}
	}
}

func TestAViewFindsWhatARowShows(t *testing.T) {
	pools := []status.ServiceStatus{service("a", ".x"), service("b", ".d"), service("c", ".v"), service("e", ".w")}
	s := status.Status{Now: now, Policies: []status.PolicyStatus{{Services: pools}}}
	for find, want := range map[string]string{
		"down": "a", "drained": "bc", "Maria": "c", " maria ": "c", " b2 ": "b", "weight 0": "e", "nobody": "",
	} {
		v, err := Look(status.StreamOf(s), nil, Query{Find: find, Limit: len(pools)})
		got := ""
		for _, r := range v.Rows {
			got += r.Name
		}
		if err != nil || got != want {
			t.Errorf("%q: got %q and %v, want %q", find, got, err, want)
		}
	}
}

func TestAQueryFindsAnIPv6AddressInEverySpelling(t *testing.T) {
	s := service("shop", ".")
	s.Service, s.Servers[0].Addr = "tcp [2001:db8::1]:80", "[2001:db8::a]:80"
	for find, want := range map[string]bool{
		"2001:DB8::A": true, "2001:0db8:0::a": true, "[2001:db8:0::a]:80": true, "tcp [2001:db8:0::1]:80": true,
		"2001:db8:0::b": false,
	} {
		if got := (Query{Find: find}).Selects(&s); got != want {
			t.Errorf("%q: got %v, want %v", find, got, want)
		}
	}
}

func TestNamesAreInNaturalOrder(t *testing.T) {
	want := []string{"a", "site", "site-9", "site-9a", "site-10", "site-109", "site-x", "z1"}
	got := slices.Clone(want)
	slices.Reverse(got)
	slices.SortFunc(got, phrase.CompareNames)
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestGroupsOfProblemsAreBounded(t *testing.T) {
	var all []problem.Problem
	for i := range 100 {
		p := problem.New(problem.CheckBroken, fmt.Sprint("error ", i/2))
		p.Server, p.ServiceName = fmt.Sprint("web", i), "shop"
		all = append(all, p)
	}
	groups := GroupProblems(append(all, problem.New(problem.StateLost, "all")))
	if len(groups) != maxCauses+2 || groups[0].Line() != "cannot be checked: error 0 (web0, web1)" || groups[maxCauses].Count != 90 {
		t.Errorf("got %+v", groups)
	}
}

func TestServersThatFailedAtDifferentTimesGetARangeOfAges(t *testing.T) {
	for want, s := range map[string]status.Status{
		"2 servers down for 4s to 4m: refused (a2, a3)": site(".xx"),
		"3 servers down for 4s to 4m: refused":          site(".x", ".xx"),
	} {
		services := s.Policies[0].Services
		services[len(services)-1].Servers[2].Since = now.Add(-4 * time.Second)

		v, _ := Look(status.StreamOf(s), nil, Query{})

		if got := v.Summary.Text; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTheHeadlineNamesAServerBeforeItsProblem(t *testing.T) {
	for name, want := range map[problem.Name]string{
		problem.ServerFull:    "a has a critical problem. a1 has too many connections: in use",
		problem.ServerDoubted: "a has a problem. a1 not confirmed by its registry: in use",
	} {
		s, p := site("."), problem.New(name, "in use")
		p.Server = "a1"
		s.Policies[0].Services[0].Open = []problem.Problem{p}
		v, err := Look(status.StreamOf(s), nil, Query{})
		if got := v.Summary.String(); got != want || err != nil {
			t.Errorf("got  %s, %v\nwant %s", got, err, want)
		}
	}
}

func TestAPolicyNearALimitHasAHint(t *testing.T) {
	o := new(Tally).Summary(status.Status{Policies: []status.PolicyStatus{
		{Name: "a.lua", Usage: &model.Usage{}},
		{Name: "b.lua", Usage: &model.Usage{MemoryHint: "nearly full"}},
		{Name: "c.lua", Usage: &model.Usage{MetricsHint: "many series"}},
	}})
	if got, want := strings.Join(o.Hints, "|"), "HINT b.lua: nearly full|HINT c.lua: many series"; got != want {
		t.Errorf("got the hints %q, want %q", got, want)
	}
}
