package status

import (
	"testing"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/internal/testkit/ipvstest"
)

type problemNames = []problem.Name

// checkedServer returns a server with one check for each result.
func checkedServer(state model.State, results ...check.Result) model.ServerView {
	srv := model.ServerView{State: state}
	for _, result := range results {
		c := model.CheckView{State: state, Last: result}
		c.Recent = c.Recent.With(result.Outcome)
		srv.Checks = append(srv.Checks, c)
	}
	return srv
}

func TestWhichProblemsTheChecksOfAServerReport(t *testing.T) {
	type is = model.Assessment
	slow := check.Result{Outcome: check.Degraded}
	expiring := check.Result{Outcome: check.Degraded, Cause: check.TLS, Reason: "expires soon"}
	busy := check.Result{Outcome: check.Fail, Busy: true}
	broken := check.Result{Outcome: check.Unknown}
	absentAgent := check.Result{Outcome: check.Pass, NoReply: true}
	lateAgent := check.Result{Outcome: check.Pass, NoReply: true, Contact: check.Accepted}
	doubted := func(state model.State, doubt model.Doubt) model.ServerView {
		return model.ServerView{State: state, Doubt: doubt}
	}
	tests := []struct {
		name       string
		srv        model.ServerView
		assessment is
		want       problemNames
	}{
		{"healthy", checkedServer(up, check.Result{Outcome: check.Pass}), is{Serving: true}, nil},
		{"broken", checkedServer(up, broken), is{}, problemNames{problem.CheckBroken}},
		{"broken and drained", checkedServer(draining, broken), is{KeptOut: true}, nil},
		{"an absent agent", checkedServer(up, absentAgent), is{}, nil},
		{"a late agent", checkedServer(up, lateAgent), is{}, problemNames{problem.CheckBroken}},
		{"a late agent of a drained server", checkedServer(draining, lateAgent), is{KeptOut: true}, nil},
		{"a broken combiner", model.ServerView{Combined: &broken}, is{}, problemNames{problem.CheckBroken}},
		{"slow", checkedServer(up, slow), is{Degraded: true}, problemNames{problem.ServerDegraded}},
		{"expiring", checkedServer(up, expiring), is{Degraded: true}, problemNames{problem.CertificateExpiring}},
		{"slow and expiring", checkedServer(up, slow, expiring), is{Degraded: true},
			problemNames{problem.CertificateExpiring, problem.ServerDegraded}},
		{"full", doubted(up, model.DoubtBusy), is{Serving: true}, problemNames{problem.ServerFull}},
		{"a lost agent", doubted(up, model.DoubtAgent), is{}, problemNames{problem.ServerDoubted}},
		{"a stale list", doubted(up, model.DoubtStale), is{}, problemNames{problem.ServerDoubted}},
		{"doubted and down", doubted(down, model.DoubtStale), is{}, nil},
		{"a full standby", checkedServer(down, busy), is{Standby: true}, problemNames{problem.ServerDegraded}},
		{"a standby", checkedServer(down), is{Standby: true}, nil},
	}
	for _, tt := range tests {
		var s ServiceStatus

		s.noteCheckProblems(&tt.srv, tt.assessment)

		var got problemNames
		for _, p := range s.Reported {
			got = append(got, p.Name)
		}
		expect(t, tt.name, got, tt.want)
	}
}

func TestAProblemThatTheChecksCannotSeeIsUndecided(t *testing.T) {
	failed := check.Result{Outcome: check.Fail}
	impairments := problemNames{problem.ServerDegraded, problem.CertificateExpiring}
	all := append(problemNames{problem.ServerDown}, impairments...)
	tests := []struct {
		name       string
		srv        model.ServerView
		assessment model.Assessment
		want       problemNames
	}{
		{"healthy", checkedServer(up, check.Result{Outcome: check.Pass}), model.Assessment{}, nil},
		{"a standby", checkedServer(down, failed), model.Assessment{Standby: true}, nil},
		{"failed", checkedServer(down, failed), model.Assessment{Failed: true}, impairments},
		{"beginning to fail", checkedServer(up, failed), model.Assessment{}, impairments},
		{"drained", checkedServer(draining), model.Assessment{KeptOut: true}, all},
		{"starting", checkedServer(down), model.Assessment{Starting: true}, all},
		{"unknown", checkedServer(model.StateUnknown), model.Assessment{}, all},
	}
	for _, tt := range tests {
		s := ServiceStatus{Settled: true}

		s.noteCheckProblems(&tt.srv, tt.assessment)

		var got problemNames
		for _, key := range s.Undecided {
			got = append(got, key.Name)
		}
		expect(t, tt.name, got, tt.want)
	}
}

func TestAReportedProblemEndsWithItsServer(t *testing.T) {
	v, srv := healthyView()
	addr := srv.Destination.Addr.String()
	problems := []problem.Problem{{Part: "of the service"}, {Addr: addr}, {Addr: ipvstest.RIP(2).String()}}

	s := Reading{View: v, Problems: problems}.Status()

	expect(t, "the problems", s.Reported, []problem.Problem{problems[0], {Addr: addr, Server: "web1"}})
}

func TestAProblemIsAlsoInItsReleasedField(t *testing.T) {
	var s Status
	s.SetOpen(problem.If(problem.StateUnwritable, "disk full"))
	expect(t, "the state problem", s.State, "disk full")
}
