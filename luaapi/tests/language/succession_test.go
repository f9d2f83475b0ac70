package language_test

import (
	"strings"
	"testing"
	"time"

	"luavs/engine/model/problem"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// The tests in this file cover event handlers across a reload. The first policy gets the event start, and each policy
// that succeeds it gets the event reload instead. The check named asked is the mock check of WithActivePolicy.

func TestAHandlerCanHaveSeveralEvents(t *testing.T) {
	// A repeated event must not run the handler twice, and cancel must apply to all events of a handler.
	const policy = `
events = ""
on({ "start", "reload", "start" }, function(ev) events = events .. ev.kind end)
on({ "start", "reload" }, function() events = "the cancelled handler ran" end):cancel()`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(time.Second)
		l.ExpectLua("events at the start", "return events", "start")

		l.Load(policy)
		l.Advance(time.Second)
		l.ExpectLua("events after a reload", "return events", "reload")
	})
}

func TestAnInvalidListOfEventsIsRejected(t *testing.T) {
	tests := map[string]string{
		`{}`:                    "want an event name",
		`{ "up", 1 }`:           "want an event name",
		`{ "up", "relaod" }`:    `did you mean "reload"`,
		`{ "up", down = true }`: `unknown field "down"`,
	}
	for events, want := range tests {
		policytest.ExpectLoadError(t, "on("+events+", print)", policy.Options{}, want)
	}
}

// An operator who adds or edits a start handler, and then reloads, would otherwise wait in vain for its effect.
func TestAReloadWarnsOnceOfAStartHandlerThatHasNotRun(t *testing.T) {
	const original = `on("start", function() print "old" end)`
	tests := []struct {
		name, edited string
		wantWarnings int
	}{
		{"added", original + "\n" + `on("start", function() print "new" end)`, 1},
		{"changed", "\n" + `on("start", function() print "changed" end)`, 1},
		{"only moved", "-- a new line\n" + original, 0},
		{"for both events", `on({ "start", "reload" }, function() print "new" end)`, 0},
		{"registered twice", `local function f() print "new" end on("start", f) on("reload", f)`, 0},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			policytest.WithActivePolicy(t, original, func(l *policytest.Live) {
				l.Load(tt.edited)
				l.Load(tt.edited)
				l.Advance(time.Second)

				l.ExpectCount("hints in the status", len(l.PolicyStatus().Hints), tt.wantWarnings)
				l.ExpectLogged("start handler has not run", tt.wantWarnings)
				l.ExpectLogged("at=policy.lua:2", tt.wantWarnings)
			})
		})
	}
}

// failsUntilRepaired is a Lua function that raises the error "undone" until the stored value repaired is set.
const failsUntilRepaired = `function() assert(store.get "repaired", "undone") end`

// A reload does not repeat the event, so the work of a failed handler stays undone. Only an edit of the handler itself
// suggests that the operator has dealt with the failure.
func TestTheFailureOfAHandlerOutlastsAReloadUnlessTheHandlerIsEdited(t *testing.T) {
	const service = `virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80"`
	declarations := map[string]string{
		"start":          `on("start", handler)`,
		"event":          `on("up", handler) ` + service + ` }`,
		"virtual server": service + `, on = { up = handler } }`,
		"window":         `window { name = "w", cron = "0 0 * * *", duration = "1h", enter = handler }`,
	}
	for name, declaration := range declarations {
		t.Run(name, func(t *testing.T) {
			// Line 1 stays empty, because WithActivePolicy puts a start handler of its own there.
			policy := "\n" + strings.Replace(declaration, "handler", failsUntilRepaired, 1)
			policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
				expectFailures := func(when string, want int) {
					l.Helper()
					l.Advance(2 * time.Second)
					failures := strings.Join(problem.FailuresOf(l.Policy.Config().Problems()), "\n")
					l.ExpectCount("failures "+when, strings.Count(failures, "undone"), want)
				}
				expectFailures("at first", 1)

				l.Load(policy)
				expectFailures("after a reload", 1)

				l.Load("-- another line\n" + policy)
				expectFailures("after an edit elsewhere", 1)

				l.Load(strings.Replace(policy, "repaired", "fixed", 1))
				expectFailures("after an edit of the handler", 0)
			})
		})
	}
}

func TestAnInheritedFailureEndsWhenTheSameFunctionSucceedsForAnotherEvent(t *testing.T) {
	declarations := map[string]string{
		"one handler":  `on({ "start", "reload" }, handler)`,
		"two handlers": `on("start", handler) on("reload", handler)`,
		"server events": `on({ "up", "down" }, handler)
			virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80" }`,
	}
	for name, declaration := range declarations {
		t.Run(name, func(t *testing.T) {
			policy := "local handler = " + failsUntilRepaired + "\n" + declaration
			policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
				l.Advance(2 * time.Second)
				l.ExpectCount("failures at first", len(problem.FailuresOf(l.Policy.Config().Problems())), 1)

				l.RunLua(`store.set("repaired", true)`)
				l.Load(policy)
				l.FailChecks("192.168.0.1:80")
				l.Advance(3 * time.Second)

				l.Expect("failures after the events reload and down", strings.Join(problem.FailuresOf(l.Policy.Config().Problems()), "\n"), "")
			})
		})
	}
}
