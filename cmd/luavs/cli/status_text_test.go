package cli

import (
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/summary"
)

func TestTheStatusNamesWhichOfSeveralChecksFailed(t *testing.T) {
	type list = []status.CheckStatus
	passed := status.CheckStatus{Check: "http GET /", State: model.StateUp, Outcome: "pass"}
	ready := status.CheckStatus{Check: "http GET /ready", State: model.StateDown, Outcome: "fail"}
	db := status.CheckStatus{Check: "http GET /db", State: model.StateDown, Outcome: "fail"}
	rising := status.CheckStatus{Check: "http GET /", State: model.StateDown, Outcome: "pass"}
	for name, c := range map[string]struct {
		server status.ServerStatus
		want   string
	}{
		"one of two":     {status.ServerStatus{Checks: list{passed, ready}}, " [failed: http GET /ready]"},
		"two of three":   {status.ServerStatus{Checks: list{ready, rising, db}}, " [failed: http GET /ready; http GET /db]"},
		"the only check": {status.ServerStatus{Checks: list{ready}}, ""},
		"none":           {status.ServerStatus{Checks: list{passed, passed}}, ""},
		"a replica":      {status.ServerStatus{Checks: list{passed, db}, Standby: true}, ""},
	} {
		c.server.Reason = "the reason"
		var out strings.Builder
		printServers(&page{out: &out}, status.ServiceStatus{Servers: []status.ServerStatus{c.server}}, time.Now())
		if want := "the reason" + c.want + "\n"; !strings.HasSuffix(out.String(), want) {
			t.Errorf("%s: got\n%swant it to end in %q", name, &out, want)
		}
	}
}

func TestTheProxyIsNotCalledNAT(t *testing.T) {
	member := status.MemberStatus{Addr: "127.0.0.1:8081", Forward: "nat", Weight: 1}
	var out strings.Builder

	printRotation(&out, status.ServiceStatus{ServedAt: "127.0.0.1:8080", Members: []status.MemberStatus{member}}, listAllMembers)

	if got, want := out.String(), "  in rotation: 127.0.0.1:8081 proxy weight 1\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTheSummaryHasAProblemBelowItsVirtualServer(t *testing.T) {
	workers := status.ServiceStatus{Name: "workers", Service: "tcp 10.0.0.1:80", Settled: true, Problem: "no memory"}
	workers.Reported = problem.If(problem.DecisionProblem, workers.Problem)
	workers.Members = []status.MemberStatus{{Weight: 1}}
	all := status.Status{Policies: []status.PolicyStatus{{Services: []status.ServiceStatus{workers}}}}
	v, _ := summary.Look(status.StreamOf(all), nil, summary.Query{Limit: 1})
	var out strings.Builder

	printSummary(&page{out: &out}, v)

	if want := "\n\nworkers has a problem\n  PROBLEM no memory\n"; !strings.Contains(out.String(), want) {
		t.Errorf("got\n%swant %q in it", &out, want)
	}
}

func TestMaintenanceKeepsItsAgeAcrossARestart(t *testing.T) {
	now := time.Now()
	srv := status.ServerStatus{State: model.StateMaintenance, Since: now.Add(-5 * time.Second)}
	srv.AdminState = &model.AdminState{Since: now.Add(-5 * time.Minute)}
	var out strings.Builder

	serverStory{Server: srv}.print(&page{out: &out}, now)

	if want := "maintenance for 5m0s"; !strings.Contains(out.String(), want) {
		t.Errorf("got\n%swant %q in it", &out, want)
	}
}

func TestAServerThatIsUpDespiteAFailureSaysSo(t *testing.T) {
	for want, reasons := range map[string][]status.Reason{
		"  failing, but not down yet: the result\n": {{Text: "failing, but not down yet: the result"}},
		"0         the result\n":                    nil,
	} {
		srv := status.ServerStatus{State: model.StateUp, Reason: "the result", Why: reasons}
		var out strings.Builder

		printServers(&page{out: &out}, status.ServiceStatus{Servers: []status.ServerStatus{srv}}, time.Now())

		if !strings.HasSuffix(out.String(), want) {
			t.Errorf("got\n%swant it to end in %q", &out, want)
		}
	}
}

func TestWhyNamesALuaCheckWithoutItsVirtualServer(t *testing.T) {
	srv := status.ServerStatus{Checks: []status.CheckStatus{{Check: "lua 1 of tcp 10.0.0.1:80", DisplayName: "lua 1"}}}
	var out strings.Builder

	serverStory{Service: "tcp 10.0.0.1:80", Server: srv}.print(&page{out: &out}, time.Now())

	if want := "\n  lua 1\n"; !strings.Contains(out.String(), want) {
		t.Errorf("got\n%swant %q in it", &out, want)
	}
}

func TestByteSize(t *testing.T) {
	for bytes, want := range map[uint64]string{999: "999 B", 1000: "1.0 kB", 999_949: "999.9 kB", 999_999: "1.0 MB"} {
		if got := byteSize(bytes); got != want {
			t.Errorf("%d: got %q, want %q", bytes, got, want)
		}
	}
}

func TestASummaryDoesNotCallClientsAffectedByFailingOpen(t *testing.T) {
	s := smallPair(func(s *status.ServiceStatus) {
		s.FailingOpen = true
		for i := range s.Servers {
			s.Servers[i].State, s.Servers[i].Failed = model.StateDown, true
		}
	})
	var out strings.Builder

	printSummary(&page{out: &out, columns: 200}, viewOf(s))

	if got := out.String(); strings.Contains(got, "affected") || !strings.Contains(got, "still go to failing servers in http, https.") {
		t.Errorf("got\n%s", got)
	}
}
