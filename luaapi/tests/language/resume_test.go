package language_test

import (
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model/history"
	"luavs/internal/testkit/policytest"
)

// A drain or a maintenance takes a server out of rotation, and a resume puts it back. Several owners can keep a server
// out at the same time: the operators, the policy, and any name that is given as owner. The tests in this file cover
// whose drains a resume ends, and how the others learn of it.

// withServerA runs f with a started policy that has the server named "a" in the global a. The code is in line 4.
func withServerA(t *testing.T, code string, f func(l *policytest.Live)) {
	t.Helper()
	const policy = `
web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" { name = "a" }, real_server "192.168.0.2:80" }
a = false on("start", function() a = web:find "a" end)
`
	policytest.WithActivePolicy(t, policy+code, func(l *policytest.Live) {
		l.Advance(time.Millisecond)
		f(l)
	})
}

// maintenanceByAlice is the command of an operator who takes server a out of rotation.
var maintenanceByAlice = request.Command{Do: request.DoMaintenance, Server: "a", Why: "bad disk"}.From("alice")

// orderWarning sends an operator's command for server a, and returns the warning that the operator gets.
func orderWarning(l *policytest.Live, order request.Submission) string {
	l.Helper()
	order.Server = "a"
	changed, err := l.Engine.Command(l.Context(), order)
	if err != nil {
		l.Fatal(err)
	}
	return changed[0].Warning
}

// onlyResumeEntry returns the resume in the event history. The test ends unless there is exactly one.
func onlyResumeEntry(l *policytest.Live) history.Entry {
	l.Helper()
	entries := l.HistoryEntries(history.Resume)
	if len(entries) != 1 {
		l.Fatalf("got %d resumes in the history, want 1: %+v", len(entries), entries)
	}
	return entries[0]
}

func TestCodeThatDoesNotReactToAServerLeavesTheMaintenanceOfAnOperator(t *testing.T) {
	jobs := map[string]string{
		"every":       `every("1s", function() a:resume() end)`,
		"cron":        `cron("* * * * * *", function() a:resume() end)`,
		"a function":  `local function put_back() a:resume() end every("1s", function() put_back() end)`,
		"pcall":       `every("1s", function() pcall(a.resume, a) end)`,
		"a coroutine": `every("1s", function() coroutine.wrap(function() a:resume() end)() end)`,
		"a task":      `every("1s", function() spawn(function() a:resume() end) end)`,
		"after":       `every("1s", function() after("1s", function() spawn(a.resume, a) end) end)`,
		"twice":       `every("1s", function() a:drain() a:resume() a:resume() end)`,
		"a window":    `window { name = "w", cron = "* * * * *", duration = "5s", leave = function() a:resume() end }`,

		"a loop in set-up code": `on("start", function() spawn(function() while true do sleep "1s" a:resume() end end) end)`,
		"a loop that blocks":    `on("start", function() while true do sleep "1s" a:resume() end end)`,
		"after that repeats":    `local function again() after("1s", again) a:resume() end after("1s", again)`,
		"an event of another server": `after("1s", function() web.servers[2]:drain() end)
			on("drained", function(ev) if ev.server ~= a then a:resume() end end)`,
		"a job that a handler starts": `on("drained", function() every("1s", function() a:resume() end) end)`,
	}
	const warning = `msg="resumed server stays out of rotation" policy=policy.lua service="tcp 10.0.0.1:80" ` +
		`server=192.168.0.1:80 owners="operator (bad disk)"`
	for name, job := range jobs {
		t.Run(name, func(t *testing.T) {
			withServerA(t, job, func(l *policytest.Live) {
				l.Submit(maintenanceByAlice)

				l.Advance(70 * time.Second)

				l.ExpectLua("owners", `return table.concat(a.owners, ", ")`, "operator")
				l.ExpectLogged(warning, 1)
				l.ExpectLogged("rs:resume { all = true }", 1)
			})
		})
	}
}

// Unlike a job, a handler reacts to the operator's drain, so it may end that drain. This must not depend on whether
// the policy has drained the server before, or contains a call of drain.
func TestAHandlerEndsTheDrainOfAnOperator(t *testing.T) {
	handlers := map[string]string{
		"directly": `on("drained", function(ev) if false then ev.server:drain() end ev.server:resume() end)`,
		"later":    `on("drained", function(ev) after("1s", function() spawn(ev.server.resume, ev.server) end) end)`,
	}
	for name, handler := range handlers {
		t.Run(name, func(t *testing.T) {
			withServerA(t, handler, func(l *policytest.Live) {
				l.RunLua(`a:drain "nightly"`)
				l.Advance(5 * time.Second)

				l.Order(request.Command{Do: request.DoDrain, Server: "a"})
				l.Advance(5 * time.Second)

				l.ExpectLua("state", `return a.state`, "up")
				l.ExpectLogged(endedForeignAdminState, 1)
			})
		})
	}
}

// endedForeignAdminState is logged when Lua ends a drain or maintenance that it has not set.
const endedForeignAdminState = "the policy has ended another owner's drain or maintenance"

func TestEvalEndsTheMaintenanceOfAnOperatorAndTheLogSaysWhose(t *testing.T) {
	withServerA(t, "", func(l *policytest.Live) {
		l.Submit(maintenanceByAlice)

		eval(l, l.Context(), `a:resume()`)

		l.ExpectLua("owners", `return #a.owners`, "0")
		l.ExpectLogged(`ended="the maintenance by alice (bad disk)" at=eval:1`, 1)
	})
}

func TestResumeReturnsWhoStillKeepsTheServerOut(t *testing.T) {
	tests := []struct{ code, want string }{
		{`return a:resume()`, "true still kept out by operator (bad disk)"},
		{`a:drain() return a:resume()`, "true still kept out by operator (bad disk)"},
		{`a:drain { owner = "x" } return a:resume()`, "true still kept out by policy x (drain), operator (bad disk)"},
		{`a:drain { owner = "x" } return a:resume { all = true }`, "true"},
		{`return a:resume { owner = "x" }`, "true still kept out by operator (bad disk)"},
		{
			`return a:resume { owner = "x", all = true }`,
			`test:1: resume: field "all": it ends the drains of all owners, so it cannot be combined with owner`,
		},
	}
	for _, tt := range tests {
		t.Run(tt.code, func(t *testing.T) {
			withServerA(t, "", func(l *policytest.Live) {
				l.Submit(maintenanceByAlice)

				l.ExpectLua("results", tt.code, tt.want)
			})
		})
	}
}

func TestAJobCanAskToEndAllDrainsAndTheHistorySaysWhose(t *testing.T) {
	withServerA(t, `every("1s", function() a:resume { all = true } end)`, func(l *policytest.Live) {
		l.Submit(maintenanceByAlice)

		l.Advance(time.Minute)

		l.ExpectLua("state", `return a.state`, "up")
		entry := onlyResumeEntry(l)
		l.ExpectLogged(endedForeignAdminState, 1)
		l.Expect("resumed by", entry.By, "the policy")
		l.Expect("reason", entry.Reason, "policy.lua:4 ended the maintenance by alice (bad disk)")
	})
}

func TestTheHistoryHasTheReasonOfAResume(t *testing.T) {
	for _, call := range []string{`a:resume { why = "repaired", all = true }`, `a:resume("repaired", { all = true })`} {
		withServerA(t, `every("1s", function() `+call+` end)`, func(l *policytest.Live) {
			l.Submit(maintenanceByAlice)

			l.Advance(time.Minute)

			l.Expect(call, onlyResumeEntry(l).Reason, "policy.lua:4 ended the maintenance by alice (bad disk): repaired")
		})
	}
}

func TestRepeatingADrainDoesNotPostponeItsDeadline(t *testing.T) {
	withServerA(t, "", func(l *policytest.Live) {
		const openConnections = 3
		l.SetConnections("192.168.0.1:80", openConnections)

		l.RunLua(`every("1s", function() a:drain { why = "backup", deadline = "5s" } end)`)
		l.Advance(10 * time.Second)

		l.ExpectMembers("after the deadline", "192.168.0.2:80*1")
		l.ExpectLogged("drain deadline changed", 0)
	})
}

func TestARepeatedDrainDoesNotHideALaterMaintenance(t *testing.T) {
	withServerA(t, `every("1s", function() a:drain "backup" end)`, func(l *policytest.Live) {
		l.Advance(5 * time.Second)

		l.Submit(maintenanceByAlice)
		l.Advance(5 * time.Second)

		l.ExpectLua("state and reason", `return a.state, a.reason`, "maintenance bad disk")
	})
}

func TestACommandWarnsWhenItUndoesTheMaintenanceOfAnotherOperator(t *testing.T) {
	const (
		details = "the maintenance by alice (bad disk) on 192.168.0.1:80 (a); " +
			"to restore it, run: luavs maintenance 192.168.0.1:80 --service 'tcp 10.0.0.1:80' --why 'bad disk'"
		replaces = "this replaces " + details
		ends     = "this ends " + details
	)
	tests := []struct {
		name        string
		order       request.Submission
		wantWarning string
	}{
		{"a colleague's drain", request.Command{Do: request.DoDrain}.From("bob"), replaces},
		{"a colleague's resume", request.Command{Do: request.DoResume}.From("bob"), ends},
		{"her own timed drain", request.Command{Do: request.DoDrain, For: "3s"}.From("alice"), replaces},
		{"her own drain", request.Command{Do: request.DoDrain}.From("alice"), ""},
		{"her own resume", request.Command{Do: request.DoResume}.From("alice"), ""},
		{"a drain with an owner", request.Command{Do: request.DoDrain, Owner: "deploy", For: "3s"}.From("bob"), ""},
		{"the same command again", request.Command{Do: request.DoMaintenance, Why: "bad disk"}.From("bob"), ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			withServerA(t, "", func(l *policytest.Live) {
				l.Submit(maintenanceByAlice)

				warning := orderWarning(l, tt.order)

				l.Expect("warning", warning, tt.wantWarning)
			})
		})
	}
}

func TestTheCommandThatRestoresAResumedDrainHasItsDeadline(t *testing.T) {
	tests := []struct {
		name         string
		elapsed      time.Duration
		wantDeadline string
	}{
		{name: "the rest of a running deadline", elapsed: 4 * time.Second, wantDeadline: "6s"},
		{name: "the whole of an expired deadline", elapsed: time.Minute, wantDeadline: "10s"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			withServerA(t, "", func(l *policytest.Live) {
				l.Submit(request.Command{Do: request.DoDrain, Server: "a", Deadline: "10s"}.From("alice"))
				l.Advance(tt.elapsed)

				warning := orderWarning(l, request.Command{Do: request.DoResume}.From("bob"))

				_, command, _ := strings.Cut(warning, "run: ")
				want := "luavs drain 192.168.0.1:80 --service 'tcp 10.0.0.1:80' --deadline " + tt.wantDeadline
				l.Expect("command", command, want)
			})
		})
	}
}

func TestAResumeWarnsThatNoCommandRestoresADrainOfThePolicy(t *testing.T) {
	withServerA(t, "", func(l *policytest.Live) {
		l.RunLua(`a:drain("backup")`)

		warning := orderWarning(l, request.Command{Do: request.DoResume}.From("bob"))

		const want = "this ends the drain by the policy (backup) on 192.168.0.1:80 (a); " +
			"only its owner can restore it; " +
			"to take the server out yourself, run: luavs drain 192.168.0.1:80 --service 'tcp 10.0.0.1:80' --why backup"
		l.Expect("warning", warning, want)
	})
}

func TestAResumeThatLeavesAServerOutSaysWhoKeepsIt(t *testing.T) {
	withServerA(t, "", func(l *policytest.Live) {
		l.Submit(maintenanceByAlice)
		l.Order(request.Command{Do: request.DoDrain, Server: "a", Owner: "deploy"})

		warning := orderWarning(l, request.Command{Do: request.DoResume, Owner: "deploy"}.From(""))

		const want = "192.168.0.1:80 (a) stays out of rotation because of the maintenance by alice (bad disk)"
		l.Expect("warning", warning, want)
	})
}

func TestTheHistorySaysWhoKeepsAResumedServerOut(t *testing.T) {
	withServerA(t, "", func(l *policytest.Live) {
		l.Submit(maintenanceByAlice)
		l.Order(request.Command{Do: request.DoDrain, Server: "a", Owner: "deploy"})

		l.Order(request.Command{Do: request.DoResume, Server: "a", Owner: "deploy", Why: "done"})

		const want = "done; it stays out because of the maintenance by alice (bad disk)"
		l.Expect("reason", onlyResumeEntry(l).Reason, want)
	})
}
