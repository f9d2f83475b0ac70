package luaapi

import (
	"strings"
	"testing"
	"time"
)

// The tests in this file cover event handlers across a reload. The first policy gets the event start, and each policy
// that succeeds it gets the event reload instead. The check named asked is the mock check of withActivePolicy.

func TestAHandlerCanHaveSeveralEvents(t *testing.T) {
	// A repeated event must not run the handler twice, and cancel must apply to all events of a handler.
	const policy = `
events = ""
on({ "start", "reload", "start" }, function(ev) events = events .. ev.kind end)
on({ "start", "reload" }, function() events = "the cancelled handler ran" end):cancel()`
	withActivePolicy(t, policy, func(l *live) {
		l.advance(time.Second)
		l.expectLua("events at the start", "return events", "start")

		l.load(policy)
		l.advance(time.Second)
		l.expectLua("events after a reload", "return events", "reload")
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
		expectLoadError(t, "on("+events+", print)", Options{}, want)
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
			withActivePolicy(t, original, func(l *live) {
				l.load(tt.edited)
				l.load(tt.edited)
				l.advance(time.Second)

				l.expectCount("hints in the status", len(l.policyStatus().Hints), tt.wantWarnings)
				l.expectLogged("start handler has not run", tt.wantWarnings)
				l.expectLogged("at=policy.lua:2", tt.wantWarnings)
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
			// Line 1 stays empty, because withActivePolicy puts a start handler of its own there.
			policy := "\n" + strings.Replace(declaration, "handler", failsUntilRepaired, 1)
			withActivePolicy(t, policy, func(l *live) {
				expectFailures := func(when string, want int) {
					l.Helper()
					l.advance(2 * time.Second)
					failures := strings.Join(l.policy.failures(), "\n")
					l.expectCount("failures "+when, strings.Count(failures, "undone"), want)
				}
				expectFailures("at first", 1)

				l.load(policy)
				expectFailures("after a reload", 1)

				l.load("-- another line\n" + policy)
				expectFailures("after an edit elsewhere", 1)

				l.load(strings.Replace(policy, "repaired", "fixed", 1))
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
			withActivePolicy(t, policy, func(l *live) {
				l.advance(2 * time.Second)
				l.expectCount("failures at first", len(l.policy.failures()), 1)

				l.run(`store.set("repaired", true)`)
				l.load(policy)
				l.failChecks("192.168.0.1:80")
				l.advance(3 * time.Second)

				l.expect("failures after the events reload and down", strings.Join(l.policy.failures(), "\n"), "")
			})
		})
	}
}
