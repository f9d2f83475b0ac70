package summary

import (
	"net/netip"
	"strings"
	"testing"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/ipvs"
)

func TestALateRoleCheckGetsAdviceBesideADeadPrimary(t *testing.T) {
	refused := check.Result{Outcome: check.Fail, Cause: check.Refused}
	late := check.Result{Outcome: check.Fail, Cause: check.Timeout, Contact: check.Accepted}
	for _, tt := range []struct {
		role        model.Role
		second      check.Result
		wantsAdvice bool
	}{
		{model.RolePrimary, late, true},
		{model.RolePrimary, refused, false},
		{model.NoRole, late, false},
	} {
		s := service("a", "xx")
		s.View = &model.ServiceView{}
		for i, result := range []check.Result{refused, tt.second} {
			srv := &model.ServerView{WhyDown: model.CheckFailed, Checks: []model.CheckView{{Role: tt.role, Last: result}}}
			srv.Destination.Addr = netip.AddrPortFrom(netip.IPv6Loopback(), uint16(i))
			s.View.Servers = append(s.View.Servers, srv)
		}
		outage, _ := assess.FirstNamed(OfService("p.lua", &s).Open, problem.ServiceAffected)
		if strings.Contains(outage.Evidence, "raise its timeout") != tt.wantsAdvice {
			t.Errorf("%+v: got %s", tt, outage.Evidence)
		}
	}
}

func TestAnOutageHasItsCause(t *testing.T) {
	markedBy := func(owner model.Owner, by string) func(*status.ServiceStatus) {
		return func(s *status.ServiceStatus) { s.Servers[0].AdminState = &model.AdminState{Owner: owner, By: by} }
	}
	for _, c := range []struct {
		letters string
		edit    func(*status.ServiceStatus)
		want    string
	}{
		{"m", markedBy(model.OwnerOperator, "maria"), "planned work leaves 0 of 1 server up; 1 server in maintenance by maria: disk (a1)"},
		{"m", markedBy(model.OwnerWindow.Named("backup"), "window backup"), "planned work leaves 0 of 1 server up; 1 server in maintenance by window backup: disk (a1)"},
		{"m", markedBy(model.OwnerRemedy, ""), "0 of 1 server up; 1 server in maintenance: disk (a1)"},
		{"mx", markedBy(model.OwnerOperator, "maria"), "0 of 2 servers up; 1 server down: refused (a2); 1 server in maintenance by maria: disk (a1)"},
		{".", func(s *status.ServiceStatus) {
			s.Members[0].Weight, s.Servers[0].Degraded, s.Servers[0].Reason = 0, true, "status 404"
		}, "1 of 1 server up; 1 server degraded and receiving no traffic: status 404 (a1)"},
		{"xx", func(s *status.ServiceStatus) {
			s.Servers[1].Standby, s.Servers[1].Reason = true, "role replica"
		}, "0 of 2 servers up; 1 server down: refused (a1); 1 server standby and receiving no traffic: role replica (a2)"},
		{"x.Q", func(s *status.ServiceStatus) {
			s.Members, s.Servers[1].Standby, s.Servers[1].Reason = nil, true, "status 200"
		}, "1 of 2 servers up; 1 server down: refused (a1); 1 server standby and receiving no traffic: status 200 (a2)"},
		{"", func(s *status.ServiceStatus) {
			s.Sources = []status.SourceStatus{{Source: "dns", Problem: "no such host"}}
		}, "0 of 0 servers up; dns: no such host"},
	} {
		s := service("a", c.letters)
		c.edit(&s)
		outage, _ := assess.FirstNamed(OfService("p.lua", &s).Open, problem.ServiceAffected)
		if outage.Evidence != c.want {
			t.Errorf("got  %s\nwant %s", outage.Evidence, c.want)
		}
	}
}

func TestTheVerdictNamesTheReportsThatAStartLacks(t *testing.T) {
	unreported := &model.ServerView{Name: "web1", State: model.StateUnknown, Checks: []model.CheckView{{AwaitsReport: true}}}
	for isOverdue, want := range map[bool]string{
		false: "Waiting for the first check results of 1 virtual server",
		true:  "0 of 1 server up; 1 server waiting for a first report to check.ttl (web1)",
	} {
		view := &model.ServiceView{Name: "web", Servers: []*model.ServerView{unreported}, StartOverdue: isOverdue}
		view.Spec.ServiceKey, _ = ipvs.ParseServiceKey("tcp 10.0.0.1:80")
		var tally Tally
		tally.Add(OfService("web.lua", new(status.OfService(view))))
		if got := tally.Summary(status.Status{Policies: []status.PolicyStatus{{Name: "web.lua"}}}).Text; got != want {
			t.Errorf("overdue: %v: got %q, want %q", isOverdue, got, want)
		}
	}
}
