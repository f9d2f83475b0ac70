package reload

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"luavs/engine/config"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/status/assess"
	"luavs/engine/status/summary"
)

const (
	withGrace    = `limits { reload_grace = "10m" }`
	withoutGrace = `limits { reload_grace = 0 }`

	// editedPrelude gets the option and the number of the version. A server fails while true is stored under its name.
	editedPrelude = `%s local function step(name) print(name .. %d) end
		local web = virtual_server "10.0.0.1:80" {
			check = check.lua { every = "1s", rise = 1, fall = 1, function(rs) return not store.get(rs.name) end },
			real_server "192.168.0.1:80" { name = "a" }, real_server "192.168.0.2:80" { name = "b" },
			real_server "192.168.0.3:80" { name = "c" },
		}
		local function nightly(f) cron("0 3 * * *", { name = "nightly" }, f) end
		local function slow() step "begin" sleep "1m" step "end" end
	`
)

// An editedPolicy is a testbed whose policy records its steps, each with the number of the version that has taken it.
type editedPolicy struct {
	*testbed
	option, code string
	version      int

	mu    sync.Mutex
	steps []string
}

func withEditedPolicy(t *testing.T, option, code string, test func(*editedPolicy)) {
	p := &editedPolicy{option: option, code: code, version: 1}
	s := setup{files: files{"web.lua": p.text()}}
	s.savesState = true
	s.configure = pollWatchedFiles
	s.allow.Folders = []string{"/"}
	s.print = func(line string) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.steps = append(p.steps, line)
	}
	s.simulate(t, func(_ *testing.T, b *testbed) {
		p.testbed = b
		pass(5 * time.Second)
		test(p)
	})
}

// pollWatchedFiles lets file.watch work in virtual time, which cannot use inotify.
func pollWatchedFiles(s *Set) {
	s.options.Mocks.Root = "/"
	s.options.Mocks.Simulate = func(c config.Config) config.Config {
		for i := range c.Jobs {
			c.Jobs[i].Files = nil
		}
		return c
	}
}

func (p *editedPolicy) text() string { return fmt.Sprintf(editedPrelude, p.option, p.version) + p.code }

func (p *editedPolicy) edit() {
	p.version++
	p.write("web.lua", p.text())
	pass(time.Second)
}

func (p *editedPolicy) runNightly() {
	go p.engine.RunJob(p.t.Context(), request.Job{Name: "nightly"})
	pass(time.Second)
}

func (p *editedPolicy) setBroken(server string, isBroken bool) {
	p.eval("web.lua", fmt.Sprintf("store.set(%q, %v)", server, isBroken))
	pass(3 * time.Second)
}

func (p *editedPolicy) breakServer() { p.setBroken("a", true) }

func (p *editedPolicy) flap() {
	p.setBroken("a", true)
	p.setBroken("a", false)
}

func (p *editedPolicy) idle() {}

func (p *editedPolicy) expectStepsAfter(wait time.Duration, want string) {
	p.t.Helper()
	pass(wait)
	p.mu.Lock()
	defer p.mu.Unlock()
	expect(p.t, "steps", strings.Join(p.steps, " "), want)
}

// Policies without the option rely on the cancellation: their column is the behaviour of release 0.6.0.
func TestWhatAnEditDoesToBegunWork(t *testing.T) {
	tests := []struct {
		name, code    string
		begin         func(*editedPolicy)
		without, with string
	}{
		{"a job", `nightly(slow)`, (*editedPolicy).runNightly, "begin1", "begin1 end1"},
		{"a task of a job", `nightly(function() spawn(slow) end)`, (*editedPolicy).runNightly, "begin1", "begin1 end1"},
		{
			"timers of a handler", `on("down", function() after("20s", function() after("1s", slow) end) end)`,
			(*editedPolicy).breakServer, "", "begin1 end1",
		},
		{
			"a job that old code creates", `nightly(function() sleep "9s" every("1s", slow) slow() end)`,
			(*editedPolicy).runNightly, "", "begin1 end1",
		},
		{
			"a set-up loop",
			`on({ "start", "reload" }, function() while true do sleep "70s" step "loop" end end)
			nightly(function() sleep "5m" end)`,
			(*editedPolicy).runNightly, "loop2", "loop2",
		},
		{
			"tasks and timers of set-up code",
			`on("start", function() spawn(slow) after("30s", slow) end) nightly(function() sleep "5m" end)`,
			(*editedPolicy).runNightly, "begin1", "begin1",
		},
		{
			"leader.run", `leader.run("x", slow) nightly(function() sleep "5m" end)`,
			(*editedPolicy).runNightly, "begin1 begin2 end2", "begin1 begin2 end2",
		},
		{
			"an endless job", `every("1s", function() while true do sleep "70s" step "loop" end end)`,
			(*editedPolicy).idle, "loop2", "loop1",
		},
		{
			"a queued event",
			`on("down", slow) on("down", function() step "second" end)
			on("up", function(ev) if ev.old == "down" then step "up" end end)`,
			(*editedPolicy).flap, "begin1", "begin1 end1 second1 up2",
		},
		{
			"clean-up at the reload",
			`nightly(function() web:find("a"):drain() slow() end)
			on("reload", function() web:find("a"):resume() step "resumed" end)`,
			(*editedPolicy).runNightly, "begin1 resumed2", "begin1 resumed2 end1",
		},
		{
			"a window", `window { name = "w", timezone = "UTC", cron = "0 0 * * *", duration = "1h", enter = slow }`,
			(*editedPolicy).idle, "begin1 begin2 end2", "begin1 end1",
		},
		{
			"a window that ends",
			`window { name = "w", timezone = "UTC", cron = "0 0 * * *", duration = "1m", enter = function() sleep "9s" slow() end,
				leave = function() step "leave" end }`,
			(*editedPolicy).idle, "begin2 leave2", "begin1 leave2",
		},
		{
			"a note",
			`local note = notify.call { function(m) if m.text:find "backup done" then step "sent" end end }
			nightly(function() sleep "30s" note "backup done" end)`,
			(*editedPolicy).runNightly, "", "sent2",
		},
		{
			"a handler that calls a remedy",
			`local fix = remedy { slow } on("down", function(ev) sleep "10s" fix(ev) end)`,
			(*editedPolicy).breakServer, "", "begin2 end2",
		},
	}
	for _, test := range tests {
		for option, want := range map[string]string{withoutGrace: test.without, withGrace: test.with} {
			t.Run(test.name+" "+option, func(t *testing.T) {
				withEditedPolicy(t, option, test.code, func(p *editedPolicy) {
					test.begin(p)
					p.edit()
					p.expectStepsAfter(2*time.Minute, want)
					p.expectLogged(anyError, 0)
				})
			})
		}
	}
}

func TestAnOldDownHandlerNeverEndsAfterTheNewUpHandler(t *testing.T) {
	const code = `on("down", slow) on("up", function(ev) if ev.old == "down" then step "up" end end)`
	for option, want := range map[string]string{withoutGrace: "begin1 up3", withGrace: "begin1 end1 up3"} {
		withEditedPolicy(t, option, code, func(p *editedPolicy) {
			p.breakServer()
			p.edit()
			p.edit()
			p.setBroken("a", false)
			p.expectStepsAfter(2*time.Minute, want)
		})
	}
}

func TestAnOldRunSeesAndChangesThePresentServers(t *testing.T) {
	const code = `nightly(function()
		try(web:find("b"):drain()) sleep "30s"
		step(web:find("a").state) try(web:find("b"):resume()) store.set("done", true)
	end)`
	withEditedPolicy(t, withGrace, code, func(p *editedPolicy) {
		p.runNightly()
		p.edit()
		p.breakServer()
		p.expectTableAfter(0, "1=1")
		var progress []string
		for _, listed := range p.status().Policies[0].Work {
			progress = append(progress, listed.Progress(time.Now()))
		}
		expect(p.t, "progress", progress, []string{"waiting at web.lua:10 for 5s (old version, 9m56s left)"})

		p.expectStepsAfter(time.Minute, "down1")
		p.expectTableAfter(0, "1=1 1=1")
		expect(p.t, "stored values", p.storedNames("web.lua"), []string{"a", "done"})
	})
}

func TestAFileThatChangesDuringAnOldRunIsHandledAfterIt(t *testing.T) {
	for changes, want := range map[int]string{1: "begin1 end1", 2: "begin1 end1 begin2 end2"} {
		watched := newFolder(t, files{})
		withEditedPolicy(t, withGrace, fmt.Sprintf(`file.watch(%q, slow)`, watched.path("flag")), func(p *editedPolicy) {
			for i := range changes {
				watched.write("flag", strings.Repeat("x", i))
				pass(2 * time.Second)
			}
			p.edit()
			p.expectStepsAfter(3*time.Minute, want)
		})
	}
}

func TestTheLimitsOfARemedyCountBothVersions(t *testing.T) {
	const code = `on("down", remedy { max = 1, backoff = "1s", function(ev)
		try(ev.server:drain()) step(ev.server.name) sleep "1m" step(#ev.server.owners == 1 and "end" or "released")
		ev.server:resume()
	end })`
	withEditedPolicy(t, withGrace, code, func(p *editedPolicy) {
		p.breakServer()
		p.edit()
		p.setBroken("b", true)
		p.expectStepsAfter(10*time.Minute, "a1 end1 b2 end2")
	})
}

func TestARemedyThatExceedsTheGraceReleasesItsServerAndRunsAgain(t *testing.T) {
	const code = `on("down", remedy { function(ev) try(ev.server:drain()) step "begin" sleep "1h" end })`
	withEditedPolicy(t, withGrace, code, func(p *editedPolicy) {
		p.breakServer()
		p.edit()
		p.expectStepsAfter(9*time.Minute, "begin1")
		p.expectStepsAfter(5*time.Minute, "begin1 begin2")
	})
}

func TestWhatEndsAnOldRun(t *testing.T) {
	tests := map[string]struct {
		end     func(*editedPolicy)
		warning string
	}{
		"the end of the grace": {(*editedPolicy).idle, "it needed more than 10m after a reload"},
		"a restart":            {func(p *editedPolicy) { p.reboot() }, "LuaVS was stopped"},
		"reload --now":         {func(p *editedPolicy) { must(p.t, p.set.ReloadNow(p.t.Context())) }, ""},
		"jobs --cancel": {func(p *editedPolicy) {
			_, err := p.engine.CancelWork(p.t.Context(), request.Job{Name: "nightly"})
			must(p.t, err)
		}, ""},
		"a version without any grace": {func(p *editedPolicy) {
			p.option = withoutGrace
			p.edit()
		}, "the policy was reloaded"},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			withEditedPolicy(t, withGrace, `nightly(function() sleep "11m" step "end" end)`, func(p *editedPolicy) {
				p.runNightly()
				p.edit()
				test.end(p)
				p.expectStepsAfter(12*time.Minute, "")
				p.expectWarning(test.warning)
			})
		})
	}
}

func TestDeletingAFileEndsItsOldRuns(t *testing.T) {
	const job = withGrace + ` every("1s", function() sleep "1m" print "finished" end)`
	twoFiles.with(files{"a.lua": service(1, 1) + job}).simulate(t, func(t *testing.T, b *testbed) {
		pass(5 * time.Second)
		b.write("a.lua", service(1, 2)+job)
		b.awaitTable("1=2 2=1")
		b.remove("a.lua")
		b.expectTableAfter(2*time.Minute, "2=1")
		b.expectLogged("msg=finished", 0)
		b.expectLogged("unfinished work was interrupted", 1)
	})
}

func TestHowLongAStopWaits(t *testing.T) {
	tests := []struct {
		name, option, job string
		want              time.Duration
	}{
		{"by default", "", `sleep "31s"`, 30 * time.Second},
		{"not without any grace", withoutGrace, `sleep "31s"`, 0},
		{"until the run ends", withGrace, `sleep "31s"`, 30 * time.Second},
		{"at most a minute", withGrace, `sleep "1h"`, time.Minute},
		{"at most for the grace", `limits { reload_grace = "5s" }`, `sleep "1h"`, 5 * time.Second},
		{"not for a timer that is due too late", withGrace, `after("1h", slow)`, 0},
	}
	for _, test := range tests {
		withEditedPolicy(t, test.option, "nightly(function() "+test.job+" end)", func(p *editedPolicy) {
			p.runNightly()
			began := time.Now()
			p.engine.FinishWork(p.t.Context(), model.BeforeExit, func() {})
			expect(p.t, test.name, time.Since(began).Round(time.Second), test.want)
		})
	}
}

func TestDuringAStopChecksGoOnAndNoJobOrRemedyBegins(t *testing.T) {
	withEditedPolicy(t, withGrace, `nightly(slow) cron("* * * * *", slow) on("down", remedy { slow })`, func(p *editedPolicy) {
		p.engine.FinishWork(p.t.Context(), model.BeforeExit, func() {})
		p.runNightly()
		p.breakServer()
		p.expectStepsAfter(2*time.Minute, "")
		p.expectTableAfter(0, "1=1 1=1")
	})
}

func TestAnOldRunCannotOverwriteAnEditedWeight(t *testing.T) {
	const code = `nightly(function()
		for _, weight in ipairs { 5, 6, 7 } do
			for _, rs in ipairs(web.servers) do rs.weight = weight end
			sleep "10s"
		end
		print(web.servers[1].weight .. "," .. web.servers[2].weight)
	end)`
	withEditedPolicy(t, withGrace, code, func(p *editedPolicy) {
		p.runNightly()
		p.write("web.lua", strings.Replace(p.text(), `name = "a"`, `name = "a", weight = 0`, 1))
		p.expectStepsAfter(time.Minute, "0,7")
		p.expectLogged("ignoring a weight from an old version", 1)

		p.runNightly()
		p.expectStepsAfter(time.Minute, "0,7 7,7")
	})
}

func TestTheStatusSaysWhatAStopWaitsFor(t *testing.T) {
	const code = `on("start", slow) nightly(function() after("1h", slow) slow() end)`
	withEditedPolicy(t, withGrace, code, func(p *editedPolicy) {
		p.runNightly()
		expect(p.t, "stopping before the request", p.status().Stopping != nil, false)

		go p.engine.FinishWork(p.t.Context(), model.BeforeExit, func() {})
		pass(time.Second)

		verdict := new(summary.Tally).Summary(p.status())
		expect(p.t, "verdict", verdict.String(), "LuaVS is stopping. Waiting for job nightly")
		expect(p.t, "condition", verdict.Condition, assess.Well)
	})
}

func TestAReloadHidesNoChangeFromFileWatch(t *testing.T) {
	dir := t.TempDir()
	flag := filepath.Join(dir, "flag")
	watch := fmt.Sprintf(`job = file.watch(%q, function() print "changed" end)`, flag)
	s := oneFile.with(files{"web.lua": service(1, 1) + watch})
	s.allow.Folders = []string{dir}
	s.configure = pollWatchedFiles
	s.simulate(t, func(t *testing.T, b *testbed) {
		pass(time.Minute)
		b.reload()
		pass(time.Minute)
		b.expectLogged("msg=changed", 0)

		must(t, os.WriteFile(flag, nil, 0o600))
		b.reload()
		b.reload()
		pass(time.Minute)
		b.expectLogged("msg=changed", 1)

		b.eval("web.lua", "job:cancel()")
		must(t, os.Remove(flag))
		b.reload()
		pass(time.Minute)
		b.expectLogged("msg=changed", 1)
	})
}

// This runs in real time, because a watch that a handler creates always uses inotify.
func TestAReloadHidesNoChangeFromAWatchOfSetUpCode(t *testing.T) {
	watched := newFolder(t, files{"flag": ""})
	const code = `on({ "start", "reload" }, function()
		while store.get "slow" do sleep "10ms" end
		file.watch(%q, function(path) print("saw-" .. file.read(path)) end)
	end)`
	s := oneFile.with(files{"web.lua": service(1, 1) + fmt.Sprintf(code, watched.path("flag"))})
	s.allow.Folders = []string{watched.path(".")}
	b := s.run(t)
	b.await(func() error {
		if strings.Contains(b.logged.String(), "saw-first") {
			return nil
		}
		watched.write("flag", "first")
		return errors.New("the watch has not begun")
	})

	b.eval("web.lua", `store.set("slow", true)`)
	b.reload()
	watched.write("flag", "second")
	b.eval("web.lua", `store.delete "slow"`)

	b.awaitLogged("saw-second")
}
