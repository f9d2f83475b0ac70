package faults

import (
	"errors"
	"strings"
	"testing"
	"time"
)

var (
	promotion = Effect{At: usualLength, Call: "http.post", Fields: "{}"}
	failover  = Effect{At: usualLength, Service: "web", Server: web2}
)

// played returns an empty outcome, in which the assertion of a scenario fails if it has one.
func played(source script) Outcome {
	out := Outcome{Played: 2 * day}
	if source.has("assert(") || source.has("t:expect_called") {
		out.Err = errors.New("the assertion failed")
	}
	return out
}

// effectIf returns a world that has an effect in some scenarios.
func effectIf(occurs func(script) bool, e Effect) world {
	return func(source script) Outcome {
		out := played(source)
		if occurs(source) {
			out.Effects = []Effect{e}
		}
		return out
	}
}

// wantAssertion wants one finding whose test has an assertion, or no finding if that is empty.
func wantAssertion(t *testing.T, name string, s *Search, assertion string) {
	t.Helper()
	got := s.report.Findings
	isWanted := len(got) == 0
	if assertion != "" {
		isWanted = len(got) == 1 && strings.Contains(got[0].Test, assertion)
	}
	if !isWanted {
		t.Errorf("%s: got the findings %+v, want the assertion %q", name, got, assertion)
	}
}

func TestAReactionThatARestartLosesIsAFault(t *testing.T) {
	withoutRestart := func(source script) bool { return !source.has("t:restart") }
	lostCall := effectIf(withoutRestart, promotion)
	calm := new(Search).calm()
	failing := calm.with(step{})
	tests := []struct {
		name     string
		scenario scenario
		began    time.Duration
		world    world
		want     string
	}{
		{"a call", failing, warmUp, lostCall, `t:expect_called("http.post", {})`},
		{"a failover", failing, warmUp, effectIf(withoutRestart, failover), `assert(t:has_served("web"`},
		{"nothing is lost", failing, warmUp, effectIf(func(script) bool { return true }, promotion), ""},
		{"the wait precedes the failure", failing, 0, lostCall, ""},
		{"nothing fails", calm, warmUp, lostCall, ""},
		{"the failure ends early", calm.with(step{lasts: time.Second}), warmUp, lostCall, ""},
		{"a variation", withStep(callFails), warmUp, lostCall, ""},
	}
	for _, test := range tests {
		s := searchIn(test.world, Outcome{})
		pause := Pause{Position: "web.lua:3", Began: test.began, At: 2 * warmUp}

		s.findLostReactions(test.scenario, Outcome{Pauses: []Pause{pause, pause}})

		wantAssertion(t, test.name, s, test.want)
	}
}

func TestAFailoverAtAResumeIsAFault(t *testing.T) {
	atResume := func(source script) bool { return source.has(":resume()") }
	whileUnchecked := func(source script) bool { return source.has(":dies()") }
	whileNotUp := func(source script) bool { return whileUnchecked(source) || source.has(":fails()") }
	regardless := func(script) bool { return true }
	tests := []struct {
		name  string
		world world
		want  string
	}{
		{"a function moves the clients", effectIf(atResume, failover), `assert(not t:has_served("web"`},
		{"the server itself returns", effectIf(atResume, Effect{At: usualLength, Service: "web", Server: web1}), ""},
		{"the clients move anyway", effectIf(regardless, failover), ""},
		{"a job acts as for a failure", effectIf(whileNotUp, promotion), `t:expect_called("http.post", {}, 0)`},
		{"a job does something else", effectIf(whileUnchecked, promotion), ""},
	}
	for _, test := range tests {
		s := searchIn(test.world, Outcome{Jobs: []Job{frequent}})

		s.findFailoverAtResume(Service{Name: "web", Servers: []string{web1}, HasChecks: true, HasFunction: true})

		wantAssertion(t, test.name, s, test.want)
	}
}
