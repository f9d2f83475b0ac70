package reload

import (
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/internal/testkit/doctest"
)

func TestWhichInterruptionsAreWarnings(t *testing.T) {
	const window = `window { name = "w", timezone = "UTC", cron = "0 0 * * *", duration = "1h", enter = `
	tests := []struct{ name, code, want string }{
		{"a nightly job", `nightly(slow)`, "job-failed: job nightly was interrupted"},
		{"its line and the option", `nightly(slow)`, "waiting at web.lua:8 for 4s; limits { reload_grace"},
		{"a task of a job", `nightly(function() spawn(slow) end)`, "job-failed: task web.lua:9"},
		{"a handler", `on("down", slow)`, "function-failed: handler web.lua:9"},
		{"a timer of a handler", `on("down", function() after("1m", slow) end)`, "function-failed: after web.lua:9"},
		{"a job that a handler has created", `on("down", function() every("1m", slow) end)`, "write a loop with sleep"},
		{"a job of a window", window + `function() every("1m", slow) end }`, "tests window.active"},
		{"a task of a window", window + `function() spawn(slow) end }`, "function-failed: task web.lua:9"},

		{"such a job that has ended", `on("down", function() every("1m", slow):cancel() end)`, ""},
		{"a job that set-up code has created", `on({ "start", "reload" }, function() every("1m", slow) end)`, ""},
		{"a job of a window that a reload may restart", window + `function() every("1m", slow) end } on("reload", function() end)`, ""},
		{"a job of start that a reload may restart", `on("start", function() every("1m", slow) end) on("reload", function() end)`, ""},
		{"a handler that is also set-up code", `on({ "start", "reload" }, slow) on("down", slow)`, ""},
		{"a frequent job", `every("5m", { name = "nightly" }, slow)`, ""},
		{"set-up code", `on({ "start", "reload" }, function() spawn(slow) after("1m", slow) slow() end) after("1m", slow)`, ""},
		{"leader.run", `leader.run("x", slow)`, ""},
		{"a remedy", `on("down", remedy { slow })`, ""},
		{"an unfinished handler of a window", window + `function() every("1m", slow) spawn(slow) slow() end }`, ""},
	}
	interruptions := map[string]func(*editedPolicy){"edit": (*editedPolicy).edit, "restart": (*editedPolicy).reboot}
	for _, test := range tests {
		for name, interrupt := range interruptions {
			t.Run(test.name+" "+name, func(t *testing.T) {
				withEditedPolicy(t, withoutGrace, test.code, func(p *editedPolicy) {
					p.runNightly()
					p.breakServer()
					interrupt(p)
					p.expectWarning(test.want)
				})
			})
		}
	}
}

func TestAReloadReportsTheLostWorkOfAStartHandler(t *testing.T) {
	for _, body := range []string{`every("1m", slow)`, `after("1m", slow)`, `spawn(slow)`, `slow()`, `after(0, function() spawn(every, "1m", slow) end)`} {
		for _, option := range []string{withoutGrace, withGrace} {
			t.Run(option+body, func(t *testing.T) {
				withEditedPolicy(t, option, `on("start", function() `+body+` end)`, func(p *editedPolicy) {
					p.reboot()
					pass(5 * time.Second)
					p.expectWarning("")

					p.edit()
					p.expectWarning(`on({ "start", "reload" }, f)`)

					p.reboot()
					pass(5 * time.Second)
					p.expectWarning("")

					must(p.t, p.set.ReloadNow(p.t.Context()))
					p.expectWarning("")
				})
			})
		}
	}
}

func TestHandlersOfOneLineKeepTheirOwnErrors(t *testing.T) {
	const maker = `local function claim(n) return function() sleep(n) assert(n ~= 2 or store.get "repaired", "refused") end end `
	for name, handler := range map[string]string{"functions": `claim(n)`, "remedies": `remedy { claim(n), grace = "1s" }`} {
		t.Run(name, func(t *testing.T) {
			withEditedPolicy(t, withoutGrace, maker+`for n = 1, 3 do on("down", `+handler+`) end`, func(p *editedPolicy) {
				p.breakServer()
				pass(10 * time.Second)
				p.expectWarning("web.lua:9#2 failed")

				p.eval("web.lua", `store.set("repaired", true)`)
				p.setBroken("a", false)
				pass(time.Minute)
				p.setBroken("a", true)
				pass(time.Minute)
				p.expectWarning("")
			})
		})
	}
}

func TestHowAWarningEnds(t *testing.T) {
	tests := map[string]struct {
		code       string
		begin, end func(*editedPolicy)
	}{
		"the job completes":    {`nightly(slow)`, (*editedPolicy).runNightly, (*editedPolicy).runNightly},
		"the handler succeeds": {`on("down", slow)`, (*editedPolicy).flap, (*editedPolicy).flap},
		"an hour passes":       {`on("down", slow)`, (*editedPolicy).flap, func(*editedPolicy) { pass(time.Hour) }},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			withEditedPolicy(t, withoutGrace, test.code, func(p *editedPolicy) {
				test.begin(p)
				p.edit()
				p.edit()
				p.expectWarning("was interrupted")
				test.end(p)
				pass(2 * time.Minute)
				p.expectWarning("")
			})
		})
	}
}

func TestAnInterruptionKeepsAnEarlierFailure(t *testing.T) {
	const code = `nightly(function() if store.get "tried" then slow() end store.set("tried", true) error "disk full" end)`
	withEditedPolicy(t, withoutGrace, code, func(p *editedPolicy) {
		p.runNightly()
		p.runNightly()
		must(p.t, p.set.ReloadNow(p.t.Context()))
		pass(time.Second)
		p.expectWarning("disk full")
		p.reboot()
		p.expectWarning("disk full")
	})
}

func TestAFailureOfAnOldRunIsAProblem(t *testing.T) {
	for _, code := range []string{`nightly(fail)`, `on("down", fail)`, `on("down", remedy { fail })`} {
		withEditedPolicy(t, withGrace, `local function fail() slow() error "disk full" end `+code, func(p *editedPolicy) {
			p.runNightly()
			p.breakServer()
			p.edit()
			pass(time.Minute)
			p.expectWarning("disk full")
		})
	}
}

func TestTheFirstUpAfterAStartDoesNotEndTheWarningOfARecovery(t *testing.T) {
	withEditedPolicy(t, withoutGrace, `on("up", function(ev) if ev.old == "down" then slow() end end)`, func(p *editedPolicy) {
		p.flap()
		p.reboot()
		pass(time.Minute)
		p.expectWarning("was interrupted")
	})
}

func TestAFailureThatIsHandledAgainAfterAStartLeavesNoWarning(t *testing.T) {
	withEditedPolicy(t, withoutGrace, `on("down", slow)`, func(p *editedPolicy) {
		p.breakServer()
		p.reboot()
		p.expectStepsAfter(2*time.Minute, "begin1 begin1 end1")
		p.expectWarning("")
	})
}

func TestTheHandlerOfTheGuideReactsOnceToAFailure(t *testing.T) {
	code := strings.Replace(doctest.Snippet(t, "guide.md", "once"), "log.warn(", `step "ticket" log.warn(`, 1)
	withEditedPolicy(t, withGrace, code, func(p *editedPolicy) {
		p.breakServer()
		p.reboot()
		p.expectStepsAfter(time.Minute, "ticket1")
	})
}

func TestWhatTheGraceCannotSaveIsAWarning(t *testing.T) {
	for code, want := range map[string]string{
		`every("5m", { name = "nightly" }, slow)`:            "raise reload_grace",
		`nightly(function() every("1m", slow) end)`:          "write a loop with sleep",
		`nightly(function() sleep(3) every("1m", slow) end)`: "write a loop with sleep",
	} {
		withEditedPolicy(t, `limits { reload_grace = "5s" }`, code, func(p *editedPolicy) {
			p.runNightly()
			p.edit()
			pass(10 * time.Second)
			p.expectWarning(want)
		})
	}
}

func TestARunThatIsDueDuringAStopIsCaughtUpOrAWarning(t *testing.T) {
	for _, test := range []struct{ options, wantSteps, wantWarning string }{
		{`{}`, "", "did not run because LuaVS was stopping"},
		{`{ catch_up = "1h" }`, "begin1 end1", ""},
	} {
		withEditedPolicy(t, withGrace, `cron("CRON_TZ=UTC 1 0 * * *", `+test.options+`, slow)`, func(p *editedPolicy) {
			p.engine.FinishWork(p.t.Context(), model.BeforeExit, func() {})
			p.expectStepsAfter(time.Minute, "")
			p.stop()
			pass(time.Minute)
			for range 2 {
				p.reboot()
				p.expectStepsAfter(2*time.Minute, test.wantSteps)
				p.expectWarning(test.wantWarning)
			}
		})
	}
}

func TestAFailureOfARenamedJobIsAProblem(t *testing.T) {
	const function = `function() sleep "30s" error "disk full" end`
	withEditedPolicy(t, withGrace, `nightly(`+function+`)`, func(p *editedPolicy) {
		p.runNightly()
		p.code = `cron("0 3 * * *", { name = "backup" }, ` + function + `)`
		p.edit()
		pass(time.Minute)
		p.expectWarning("disk full")
	})
}
