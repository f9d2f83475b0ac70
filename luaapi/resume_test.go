package luaapi

import (
	"strings"
	"testing"
	"time"

	"luavs/engine"
	"luavs/engine/journal"
)

const resumable = `
web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" { name = "a" }, real_server "192.168.0.2:80" }
a = false on("start", function() a = web:find "a" end)
`

// withResumable runs f once the policy resumable, with more code at its end, has started.
func withResumable(t *testing.T, code string, f func(l *live)) {
	t.Helper()
	withActivePolicy(t, resumable+code, func(l *live) {
		l.pass(time.Millisecond)
		f(l)
	})
}

var badDisk = engine.Order{Do: engine.DoMaintenance, Server: "a", Why: "bad disk", By: "alice"}

func (l *live) order(o engine.Order) {
	l.Helper()
	_, err := l.engine.Order(l.Context(), o)
	if err != nil {
		l.Fatal(err)
	}
}

func TestAJobNeverEndsTheMaintenanceOfAnOperator(t *testing.T) {
	for name, job := range map[string]string{
		"every":          `every("1s", function() a:resume() end)`,
		"cron":           `cron("* * * * * *", function() a:resume() end)`,
		"a function":     `local function put_back() a:resume() end every("1s", function() put_back() end)`,
		"pcall":          `every("1s", function() pcall(a.resume, a) end)`,
		"a coroutine":    `every("1s", function() coroutine.wrap(function() a:resume() end)() end)`,
		"a task":         `every("1s", function() spawn(function() a:resume() end) end)`,
		"after":          `every("1s", function() after("1s", function() spawn(a.resume, a) end) end)`,
		"twice":          `every("1s", function() a:drain() a:resume() a:resume() end)`,
		"a window's end": `window { name = "w", cron = "* * * * *", duration = "5s", leave = function() a:resume() end }`,
	} {
		withResumable(t, job, func(l *live) {
			l.order(badDisk)

			l.pass(70 * time.Second)

			l.expect(name, l.lua(`return table.concat(a.owners, ", ")`), "operator")
			const warning = `msg="resumed server stays out of rotation" policy=policy.lua service="tcp 10.0.0.1:80" server=192.168.0.1:80 owners="operator (bad disk)"`
			if n := strings.Count(l.logged.String(), warning); n != 1 {
				t.Errorf("%s: the log names the operator %d times, want once:\n%s", name, n, l.logged)
			}
		})
	}
}

func TestAHandlerEndsTheDrainOfAnOperatorWhateverThePolicyDidBefore(t *testing.T) {
	for name, handler := range map[string]string{
		"directly": `on("drained", function(ev) if false then ev.server:drain() end ev.server:resume() end)`,
		"later":    `on("drained", function(ev) after("1s", function() spawn(ev.server.resume, ev.server) end) end)`,
	} {
		withResumable(t, handler, func(l *live) {
			l.lua(`a:drain "nightly"`)
			l.pass(5 * time.Second)

			l.order(engine.Order{Do: engine.DoDrain, Server: "a"})
			l.pass(5 * time.Second)

			l.expect(name, l.lua(`return a.state`), "up")
		})
	}
}

func TestWhatAResumeEndsAndReturns(t *testing.T) {
	for code, want := range map[string]string{
		`return a:resume()`:                                      "true",
		`a:drain() return a:resume()`:                            "true still kept out by operator (bad disk)",
		`a:drain { owner = "x" } return a:resume()`:              "true still kept out by policy x (drain)",
		`a:drain { owner = "x" } return a:resume { all = true }`: "true",
		`return a:resume { owner = "x" }`:                        "true still kept out by operator (bad disk)",
		`return a:resume { owner = "x", all = true }`:            `test:1: resume: field "all": it ends the drains of all owners, so it cannot be combined with owner`,
	} {
		withResumable(t, "", func(l *live) {
			l.order(badDisk)

			l.expect(code, l.lua(code), want)
		})
	}
}

func TestAJobCanAskToEndAllDrainsAndTheHistorySaysWhose(t *testing.T) {
	withResumable(t, `every("1s", function() a:resume { all = true } end)`, func(l *live) {
		l.order(badDisk)

		l.pass(time.Minute)

		l.expect("state", l.lua(`return a.state`), "up")
		var resumes []string
		for _, e := range l.engine.Journal().Find(journal.Query{}).Entries {
			if e.Kind == journal.Resume {
				resumes = append(resumes, e.By+": "+e.Reason)
			}
		}
		l.expect("history", strings.Join(resumes, "\n"), "the policy: policy.lua:4 ended the maintenance by alice (bad disk)")
	})
}

func TestARepeatedDrainReachesItsDeadline(t *testing.T) {
	withResumable(t, "", func(l *live) {
		l.connect("192.168.0.1:80", 3)

		l.lua(`every("1s", function() a:drain { why = "backup", deadline = "5s" } end)`)
		l.pass(10 * time.Second)

		l.expect("members", l.members(shop), "192.168.0.2:80*1")
		if strings.Contains(l.logged.String(), "drain deadline changed") {
			t.Errorf("the repeated call was logged:\n%s", l.logged)
		}
	})
}

func TestARepeatedDrainDoesNotHideALaterMaintenance(t *testing.T) {
	withResumable(t, `every("1s", function() a:drain "backup" end)`, func(l *live) {
		l.pass(5 * time.Second)

		l.order(badDisk)
		l.pass(5 * time.Second)

		l.expect("state", l.lua(`return a.state, a.reason`), "maintenance bad disk")
	})
}

func TestACommandWarnsOfWhatItUndoesOfOthers(t *testing.T) {
	const restore = ` on 192.168.0.1:80 (a); to restore it, run: luavs maintenance 192.168.0.1:80 --service 'tcp 10.0.0.1:80' --why 'bad disk'`
	for name, c := range map[string]struct {
		order engine.Order
		want  string
	}{
		"a colleague's drain":    {engine.Order{Do: engine.DoDrain, By: "bob"}, "this replaces the maintenance by alice (bad disk)" + restore},
		"a colleague's resume":   {engine.Order{Do: engine.DoResume, By: "bob"}, "this ends the maintenance by alice (bad disk)" + restore},
		"a timed drain":          {engine.Order{Do: engine.DoDrain, By: "alice", For: "3s"}, "this replaces the maintenance by alice (bad disk)" + restore},
		"one's own drain":        {engine.Order{Do: engine.DoDrain, By: "alice"}, ""},
		"one's own resume":       {engine.Order{Do: engine.DoResume, By: "alice"}, ""},
		"a drain with an owner":  {engine.Order{Do: engine.DoDrain, By: "bob", Owner: "deploy", For: "3s"}, ""},
		"the same command again": {engine.Order{Do: engine.DoMaintenance, By: "bob", Why: "bad disk"}, ""},
	} {
		withResumable(t, "", func(l *live) {
			l.order(badDisk)
			c.order.Server = "a"

			changed, err := l.engine.Order(l.Context(), c.order)

			if err != nil {
				l.Fatal(err)
			}
			l.expect(name, changed[0].Warning, c.want)
		})
	}
}

func TestTheWarningOfAResumeHasTheDeadline(t *testing.T) {
	for elapsed, want := range map[time.Duration]string{4 * time.Second: "6s", time.Minute: "10s"} {
		withResumable(t, "", func(l *live) {
			l.order(engine.Order{Do: engine.DoDrain, Server: "a", By: "alice", Deadline: "10s"})
			l.pass(elapsed)

			warning := l.resumeAsBob()

			_, command, _ := strings.Cut(warning, "run: ")
			l.expect("command", command, "luavs drain 192.168.0.1:80 --service 'tcp 10.0.0.1:80' --deadline "+want)
		})
	}
}

func TestNoCommandIsSaidToRestoreADrainOfThePolicy(t *testing.T) {
	withResumable(t, "", func(l *live) {
		l.lua(`a:drain("backup")`)

		warning := l.resumeAsBob()

		l.expect("warning", warning, "this ends the drain by the policy (backup) on 192.168.0.1:80 (a); only its owner can restore it; "+
			"to take the server out yourself, run: luavs drain 192.168.0.1:80 --service 'tcp 10.0.0.1:80' --why backup")
	})
}

// resumeAsBob resumes the server a, and returns the warning of that command.
func (l *live) resumeAsBob() string {
	l.Helper()
	changed, err := l.engine.Order(l.Context(), engine.Order{Do: engine.DoResume, Server: "a", By: "bob"})
	if err != nil {
		l.Fatal(err)
	}
	return changed[0].Warning
}

func TestAResumeThatLeavesAServerOutSaysWhoKeepsIt(t *testing.T) {
	withResumable(t, "", func(l *live) {
		l.order(badDisk)
		l.order(engine.Order{Do: engine.DoDrain, Server: "a", Owner: "deploy"})

		changed, err := l.engine.Order(l.Context(), engine.Order{Do: engine.DoResume, Server: "a", Owner: "deploy"})

		if err != nil {
			l.Fatal(err)
		}
		l.expect("warning", changed[0].Warning, "192.168.0.1:80 (a) stays out of rotation because of the maintenance by alice (bad disk)")
	})
}

func TestTheHistorySaysWhoKeepsAResumedServerOut(t *testing.T) {
	withResumable(t, "", func(l *live) {
		l.order(badDisk)
		l.order(engine.Order{Do: engine.DoDrain, Server: "a", Owner: "deploy"})

		l.order(engine.Order{Do: engine.DoResume, Server: "a", Owner: "deploy", Why: "done"})

		var reasons []string
		for _, e := range l.engine.Journal().Find(journal.Query{}).Entries {
			if e.Kind == journal.Resume {
				reasons = append(reasons, e.Reason)
			}
		}
		l.expect("history", strings.Join(reasons, "\n"), "done; it stays out because of the maintenance by alice (bad disk)")
	})
}
