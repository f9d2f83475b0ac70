package status

import (
	"testing"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/tabletest"
)

type problemNames = []model.ProblemName

// checkedServer returns a server with one check for each result.
func checkedServer(state health.State, results ...checks.Result) model.ServerView {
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
	slow := checks.Result{Outcome: checks.Degraded}
	expiring := checks.Result{Outcome: checks.Degraded, Cause: checks.TLS, Reason: "expires soon"}
	busy := checks.Result{Outcome: checks.Fail, Busy: true}
	broken := checks.Result{Outcome: checks.Unknown}
	absentAgent := checks.Result{Outcome: checks.Pass, NoReply: true}
	lateAgent := checks.Result{Outcome: checks.Pass, NoReply: true, Contact: check.Accepted}
	doubted := func(state health.State, doubt model.Doubt) model.ServerView {
		return model.ServerView{State: state, Doubt: doubt}
	}
	tests := []struct {
		name       string
		srv        model.ServerView
		assessment is
		want       problemNames
	}{
		{"healthy", checkedServer(up, checks.Result{Outcome: checks.Pass}), is{Serving: true}, nil},
		{"broken", checkedServer(up, broken), is{}, problemNames{model.ProblemCheckBroken}},
		{"broken and drained", checkedServer(draining, broken), is{KeptOut: true}, nil},
		{"an absent agent", checkedServer(up, absentAgent), is{}, nil},
		{"a late agent", checkedServer(up, lateAgent), is{}, problemNames{model.ProblemCheckBroken}},
		{"a late agent of a drained server", checkedServer(draining, lateAgent), is{KeptOut: true}, nil},
		{"a broken combiner", model.ServerView{Combined: &broken}, is{}, problemNames{model.ProblemCheckBroken}},
		{"slow", checkedServer(up, slow), is{Degraded: true}, problemNames{model.ProblemServerDegraded}},
		{"expiring", checkedServer(up, expiring), is{Degraded: true}, problemNames{model.ProblemCertificateExpiring}},
		{"slow and expiring", checkedServer(up, slow, expiring), is{Degraded: true},
			problemNames{model.ProblemCertificateExpiring, model.ProblemServerDegraded}},
		{"full", doubted(up, model.DoubtBusy), is{Serving: true}, problemNames{model.ProblemServerFull}},
		{"a lost agent", doubted(up, model.DoubtAgent), is{}, problemNames{model.ProblemServerDoubted}},
		{"a stale list", doubted(up, model.DoubtStale), is{}, problemNames{model.ProblemServerDoubted}},
		{"doubted and down", doubted(down, model.DoubtStale), is{}, nil},
		{"a full standby", checkedServer(down, busy), is{Standby: true}, problemNames{model.ProblemServerDegraded}},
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
	failed := checks.Result{Outcome: checks.Fail}
	impairments := problemNames{model.ProblemServerDegraded, model.ProblemCertificateExpiring}
	all := append(problemNames{model.ProblemServerDown}, impairments...)
	tests := []struct {
		name       string
		srv        model.ServerView
		assessment model.Assessment
		want       problemNames
	}{
		{"healthy", checkedServer(up, checks.Result{Outcome: checks.Pass}), model.Assessment{}, nil},
		{"a standby", checkedServer(down, failed), model.Assessment{Standby: true}, nil},
		{"failed", checkedServer(down, failed), model.Assessment{Failed: true}, impairments},
		{"beginning to fail", checkedServer(up, failed), model.Assessment{}, impairments},
		{"drained", checkedServer(draining), model.Assessment{KeptOut: true}, all},
		{"starting", checkedServer(down), model.Assessment{Starting: true}, all},
		{"unknown", checkedServer(health.StateUnknown), model.Assessment{}, all},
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
	problems := []model.Problem{{Part: "of the service"}, {Addr: addr}, {Addr: tabletest.RIP(2).String()}}

	s := Reading{View: v, Problems: problems}.Status()

	expect(t, "the problems", s.Reported, []model.Problem{problems[0], {Addr: addr, Server: "web1"}})
}

func TestAProblemIsAlsoInItsReleasedField(t *testing.T) {
	var s Status
	s.SetOpen(model.ProblemIf(model.ProblemStateUnwritable, "disk full"))
	expect(t, "the state problem", s.State, "disk full")
}
