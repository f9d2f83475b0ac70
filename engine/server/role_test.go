package server

import (
	"strings"
	"testing"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/monitor"
)

func TestAServerIsAStandbyOnlyIfNothingElseFails(t *testing.T) {
	results := map[string]checks.Result{
		"pass":    {Outcome: checks.Pass},
		"fail":    {Outcome: checks.Fail, Cause: checks.Refused},
		"standby": {Outcome: checks.Fail, Cause: checks.Verdict, Standby: true},
	}
	srv := New(&model.Service{}, Declaration{Server: &model.Server{}})
	for _, step := range []struct {
		checks  string
		want    model.DownReason
		changed bool
	}{
		{"pass pass", model.NotYetUp, true},
		{"pass standby", model.OtherRole, true},
		{"standby standby", model.OtherRole, false},
		{"fail standby", model.CheckFailed, true}, // it stays down, but a decision has to know
		{"fail fail", model.CheckFailed, false},
		{"pass standby", model.OtherRole, true},
		{"pass pass", model.NotYetUp, true},
	} {
		srv.checks = nil
		for word := range strings.FieldsSeq(step.checks) {
			srv.checks = append(srv.checks, monitor.FromResult(&model.Check{Limits: health.Limits{Rise: 1, Fall: 1}}, results[word], time.Now()))
		}
		change := srv.Update(model.Mark{}, time.Now())
		if got := srv.View(nil).WhyDown; got != step.want || change.Any != step.changed {
			t.Errorf("%s: reason %d and changed %v, want %d and %v", step.checks, got, change.Any, step.want, step.changed)
		}
		if saved := srv.Saved(nil).Checks[1].Result(); saved.Standby != strings.HasSuffix(step.checks, "standby") {
			t.Errorf("%s: saved as %+v", step.checks, saved)
		}
	}
}

func TestAPromotedStandbyThatFailsInItsRegistryHasFailed(t *testing.T) {
	srv := New(&model.Service{}, Declaration{Server: &model.Server{}})
	srv.setFailing(true, time.Now())
	for _, step := range []struct {
		own  checks.Result
		want model.DownReason
	}{
		{checks.Result{Outcome: checks.Fail, Cause: checks.Verdict, Standby: true}, model.OtherRole},
		{checks.Result{Outcome: checks.Pass}, model.CheckFailed},
	} {
		srv.checks = []*monitor.Monitor{monitor.FromResult(&model.Check{Limits: health.Limits{Rise: 1, Fall: 1}}, step.own, time.Now())}
		srv.Update(model.Mark{}, time.Now())
		if got := srv.View(nil).WhyDown; got != step.want {
			t.Errorf("after %+v: reason %d, want %d", step.own, got, step.want)
		}
	}
}
