package library_test

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/internal/testkit/policytest"
	"luavs/ipvs"
	"luavs/luaapi/policy"
)

// This file has the helpers for table tests of policy functions, which decide the members of a virtual server. The
// helpers call such a function directly with a made-up view of the servers, without an engine or health checks.

// A decisionCase describes one call of a policy function.
//
// A server is written as its letter and its weight, such as "b3". The servers a to e are declared, and s is the sorry
// server. A declared server is up unless it has one of these suffixes:
//
//	b3-    down
//	b3-9   down for nine seconds
//	b3?    not yet known to be up or down
//	b3!    in maintenance
type decisionCase struct {
	name string

	// servers lists the declared servers. The second one has an open connection.
	servers string

	// members lists what is in the IPVS table before the decision.
	members string

	// want lists the members that the policy function must choose, in alphabetical order.
	want string
}

// expectDecisions runs each case as a subtest, with a newly loaded policy. The policy is a Lua expression, in which
// the variables a to e and s hold the addresses of the servers.
func expectDecisions(t *testing.T, policy string, cases []decisionCase) {
	t.Helper()
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			service := loadLetterService(t, "policy = "+policy)
			view := letterView(t, service, c.servers, c.members)

			decision := mustDecide(t, service, view)

			got := formatLetterMembers(decision.Members)
			if got != c.want {
				t.Errorf("%s\nservers %q, members %q: got %q, want %q", policy, c.servers, c.members, got, c.want)
			}
		})
	}
}

// loadLetterService loads a virtual server with the given Lua fields and the servers a to e. Server e has the tag e.
func loadLetterService(t *testing.T, fields string) model.Service {
	t.Helper()
	var src strings.Builder
	for _, letter := range []byte("abcdes") {
		fmt.Fprintf(&src, "local %c = %q\n", letter, letterAddr(letter))
	}
	fmt.Fprintf(&src, `virtual_server "10.0.0.1:80" {
  %s,
  real_server(a) { weight = 100 },
  real_server(b) { weight = 100 },
  real_server(c) { weight = 100 },
  real_server(d) { weight = 100 },
  real_server(e) { weight = 100, tags = { e = true } },
}`, fields)

	policy := policytest.Load(t, "policy.lua", src.String(), policy.Options{})
	return policy.Config().Services[0]
}

// letterAddr returns the address of a server. Its last octet is the ASCII code of the letter.
func letterAddr(letter byte) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 168, 0, letter}), 80)
}

// letterView returns the argument for a policy function. The servers and members are written as in decisionCase.
func letterView(t *testing.T, service model.Service, servers, members string) *model.ServiceView {
	t.Helper()
	view := &model.ServiceView{Spec: service.Spec, Settled: true}
	for _, word := range strings.Fields(servers) {
		server := parseLetterServer(t, word)
		server.Service = service.Spec.ServiceKey
		view.Servers = append(view.Servers, server)
	}
	if len(view.Servers) > 1 {
		view.Servers[1].Active = 1
	}
	for _, word := range strings.Fields(members) {
		view.Members = append(view.Members, parseLetterMember(t, word))
	}
	return view
}

// parseLetterServer parses a server with an optional suffix, such as "b3-9".
func parseLetterServer(t *testing.T, word string) *model.ServerView {
	t.Helper()
	server := &model.ServerView{State: model.StateUp, Since: time.Now()}
	member, secondsDown, isDown := strings.Cut(word, "-")
	switch {
	case isDown:
		server.State = model.StateDown
	case strings.HasSuffix(word, "?"):
		server.State = model.StateUnknown
	case strings.HasSuffix(word, "!"):
		server.State = model.StateMaintenance
	}
	if secondsDown != "" {
		seconds, err := strconv.Atoi(secondsDown)
		if err != nil {
			t.Fatalf("server %q: %v", word, err)
		}
		server.Since = server.Since.Add(-time.Duration(seconds) * time.Second)
	}

	server.Destination = parseLetterMember(t, strings.TrimRight(member, "?!"))
	server.Configured = server.Destination.Weight
	return server
}

// parseLetterMember parses a letter and a weight, such as "b3".
func parseLetterMember(t *testing.T, word string) ipvs.Destination {
	t.Helper()
	member := ipvs.Destination{Addr: letterAddr(word[0])}
	_, err := fmt.Sscanf(word[1:], "%d", &member.Weight)
	if err != nil {
		t.Fatalf("member %q: %v", word, err)
	}
	return member
}

// formatLetterMembers returns the members in alphabetical order, such as "a1 b3".
func formatLetterMembers(members []ipvs.Destination) string {
	var words []string
	for _, member := range members {
		octets := member.Addr.Addr().As4()
		words = append(words, fmt.Sprintf("%c%d", octets[3], member.Weight))
	}
	slices.Sort(words)
	return strings.Join(words, " ")
}

// mustDecide calls the policy function of a virtual server. An error ends the test.
func mustDecide(t *testing.T, service model.Service, view *model.ServiceView) model.Decision {
	t.Helper()
	decision, err := service.Decider.Decide(t.Context(), view)
	if err != nil {
		t.Fatalf("the policy function failed: %v", err)
	}
	return decision
}
