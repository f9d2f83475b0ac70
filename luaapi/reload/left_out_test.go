package reload

import (
	"os"
	"testing"
	"time"

	"luavs/engine/model"
)

const drainsB = `local function out() web:find("b"):drain "work" end local function back() web:find("b"):resume() end `

func (p *editedPolicy) renameFile() {
	must(p.t, os.Rename(p.path("web.lua"), p.path("shop.lua")))
	p.reload()
}

func (p *editedPolicy) splitFile() {
	p.write("shop.lua", p.text())
	p.write("web.lua", p.option+` virtual_server "10.0.0.2:25" {}`)
	p.reload()
}

func (p *editedPolicy) stopGently() {
	p.engine.FinishWork(p.t.Context(), model.BeforeExit, func() {})
	p.reboot()
}

func TestWhichDrainsHaveAWarning(t *testing.T) {
	const (
		backup   = `nightly(function() out() slow() back() end)`
		onTimer  = `function() out() after("1m", back) end`
		reloaded = "did not finish: the policy was reloaded"
	)
	idle, edit, restart := (*editedPolicy).idle, (*editedPolicy).edit, (*editedPolicy).reboot
	tests := []struct {
		name, option, code string
		disturb            func(*editedPolicy)
		wantDrained        bool
		want               string
	}{
		{"a job fails", "", `nightly(function() out() error "oops" end)`, idle, true, "job nightly did not finish"},
		{"a handler fails", "", `on("down", function() out() error "oops" end)`, idle, true, "handler web.lua:9"},
		{"a remedy fails", "", `on("down", remedy { max = 1, function() out() error "oops" end })`, idle, true, "oops"},
		{"a task fails", "", `nightly(function() out() spawn(error, "oops") end)`, idle, true, "oops"},
		{"a timer fails", "", `nightly(function() out() after(1, function() error "oops" end) end)`, idle, true, "oops"},
		{"the draining task fails", "", `nightly(function() wait(spawn(function() out() error "oops" end)) end)`, idle, true, "oops"},
		{"a job fails after its task", "", `nightly(function() wait(spawn(out)) error "oops" end)`, idle, true, "oops"},
		{"a timeout", "", `every("1m", { timeout = "5s" }, function() out() slow() end)`, idle, true, "timed out"},
		{"an edit", withoutGrace, backup, edit, true, reloaded},
		{"a restart", "", backup, restart, true, "job nightly did not finish"},
		{"an operator cancels", "", backup, (*editedPolicy).cancelNightly, true, "cancelled by"},
		{"a rename", withGrace, backup, (*editedPolicy).renameFile, true, reloaded},
		{"a split", withGrace, backup, (*editedPolicy).splitFile, true, "a reload has removed its job"},
		{"a lost timer", "", `nightly(` + onTimer + `)`, edit, true, reloaded},
		{"a remedy's lost timer", "", `on("down", remedy { max = 1, ` + onTimer + ` })`, restart, true, "did not finish"},

		{"an edit by default", "", backup, edit, false, ""},
		{"the grace suffices", withGrace, backup, edit, false, ""},
		{"a deliberate drain", "", `nightly(out)`, restart, true, ""},
		{"a job ends during a stop", withGrace, `nightly(function() out() slow() end)`, (*editedPolicy).stopGently, true, ""},
		{"a failure after the resume", "", `nightly(function() out() back() error "oops" end)`, idle, false, ""},
		{"a repeated drain", "", `nightly(out) on("down", function() out() error "oops" end)`, idle, true, ""},
		{"a handled error", "", `nightly(function() out() local t = spawn(error) sleep(1) local _ = wait(t) end)`, idle, true, ""},
		{"a dropped error", "", `nightly(function() out() wait(spawn(error, "oops")) end)`, idle, true, "oops"},
		{"a cancelled task", "", `nightly(function() out() local t = spawn(slow) sleep(1) t:cancel() end)`, idle, true, ""},
		{"set-up code", "", `on("start", function() out() slow() end)`, edit, true, ""},
		{"an interrupted remedy", "", `on("down", remedy { max = 1, function() out() slow() end })`, restart, false, ""},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			withEditedPolicy(t, test.option, drainsB+test.code, func(p *editedPolicy) {
				p.runNightly()
				p.breakServer()
				test.disturb(p)
				pass(70 * time.Second)
				p.expectLeftOut(test.wantDrained, test.want)
			})
		})
	}
}

func TestHowTheWarningOfADrainEnds(t *testing.T) {
	const code = drainsB + `nightly(function()
		if store.get "idle" then return end
		if store.get "resume" then return back() end
		out()
		assert(store.get "fixed", "oops")
	end)`
	runWith := func(key string) func(*editedPolicy) {
		return func(p *editedPolicy) {
			p.eval("web.lua", `store.set("`+key+`", true)`)
			p.runNightly()
		}
	}
	dismiss := func(p *editedPolicy) {
		dismissed, err := p.engine.DismissWarnings(p.t.Context(), "")
		must(p.t, err)
		expect(p.t, "dismissed warnings", len(dismissed), 1)
	}
	for name, test := range map[string]struct {
		act         func(*editedPolicy)
		wantDrained bool
		want        string
	}{
		"not by an idle run":             {runWith("idle"), true, "oops"},
		"not by an edit":                 {(*editedPolicy).edit, true, "oops"},
		"by a resume":                    {runWith("resume"), false, ""},
		"by a dismissal":                 {dismiss, true, ""},
		"by a run that drains and works": {runWith("fixed"), true, ""},
	} {
		t.Run(name, func(t *testing.T) {
			withEditedPolicy(t, withGrace, code, func(p *editedPolicy) {
				p.runNightly()
				test.act(p)
				p.expectLeftOut(test.wantDrained, test.want)
				p.reboot()
				pass(5 * time.Second)
				p.expectLeftOut(test.wantDrained, test.want)
			})
		})
	}
}
