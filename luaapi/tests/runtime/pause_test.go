package runtime_test

import (
	"strings"
	"testing"
	"time"

	"luavs/engine/control"
	"luavs/engine/control/request"
	"luavs/engine/model/history"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
	"luavs/luaapi/policy"
)

func mustPause(l *policytest.Live, r request.Pause) {
	l.Helper()
	r.By = "maria"
	if _, err := l.Engine.Pause(l.Context(), r); err != nil {
		l.Fatal(err)
	}
	l.Advance(0)
}

func pauseFor(l *policytest.Live, duration string, names ...string) {
	l.Helper()
	mustPause(l, request.Pause{Names: names, For: duration})
}

func expectLuaResult(l *policytest.Live, when, code, want string) {
	l.Helper()
	if got := l.Lua("return " + code); got != want {
		l.Errorf("%s: %s = %s, want %s", when, code, got, want)
	}
}

func TestAPausedJobFinishesItsRunAndSkipsTheNextOnes(t *testing.T) {
	const src = `begun, ended = 0, 0
cron("* * * * *", { name = "recycle" }, function() begun = begun + 1 sleep "20s" ended = ended + 1 end)`
	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		l.Advance(70 * time.Second)
		mustPause(l, request.Pause{Names: []string{"recycle"}, For: "10m", Why: "incident"})

		l.Advance(10*time.Minute + 30*time.Second)
		expectLuaResult(l, "just after the pause", "begun, ended", "1 1")
		l.Advance(time.Minute)
		expectLuaResult(l, "a minute later", "begun, ended", "2 2")

		for kind, want := range map[history.Kind]string{
			history.Pause:      "job recycle paused, by maria: incident; until ",
			history.JobSkipped: "job recycle skipped: the job was paused",
			history.Resume:     "job recycle resumed: the pause has expired",
		} {
			if got := l.DescribeEntries(kind); !strings.HasPrefix(got, want) {
				t.Errorf("the event history has %q, want %q", got, want)
			}
		}
	})
}

func TestAPausedJobCanBeRunManually(t *testing.T) {
	policytest.WithActivePolicy(t, `ran = false every("1h", { name = "recycle" }, function() ran = true end)`, func(l *policytest.Live) {
		pauseFor(l, "2h", "recycle")

		if _, err := l.Engine.RunJob(l.Context(), request.Job{Name: "recycle"}); err != nil {
			t.Fatal(err)
		}

		expectLuaResult(l, "after the run", "ran", "true")
	})
}

const twoServers = `virtual_server "10.0.0.1:80" {
  check = asked, real_server "192.168.0.1:80" { name = "web1" }, real_server "192.168.0.2:80",
}
`

func TestAPausedRemedyPostponesItsRepairsAndUsesNoAttempt(t *testing.T) {
	servertest.Slow(t)
	const src = twoServers + `attempts, other = "", false
on("down", remedy { name = "restart", function(ev) attempts = attempts .. ev.attempt end })
on("down", remedy { name = "other", function() other = true end })`
	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		l.Advance(2 * time.Minute)
		pauseFor(l, "1h", "restart")
		l.FailChecks("192.168.0.1:80")
		l.Advance(30 * time.Minute)
		expectLuaResult(l, "during the pause", "#attempts, other", "0 true")
		if got := l.DescribeEntries(history.RemedySkipped); !strings.Contains(got, "an operator has paused the remedy") {
			t.Errorf("the event history has %q, want the pause as the reason", got)
		}

		mustPause(l, request.Pause{Names: []string{"restart"}, Resume: true})
		l.Advance(10 * time.Second)

		expectLuaResult(l, "after the resume", "attempts", "1")
		if got, want := l.DescribeEntries(history.Resume), "remedy restart resumed, by maria\n"; got != want {
			t.Errorf("the event history has %q, want %q", got, want)
		}
	})
}

func TestAPausedWindowCountsAsEnded(t *testing.T) {
	const src = twoServers + `calls = ""
backup = window {
  name = "backup", cron = "* * * * *", duration = "1h", maintenance = { "web1" },
  enter = function() calls = calls .. "+" end, leave = function() calls = calls .. "-" end,
}`
	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		expect := func(when, state, members string) {
			t.Helper()
			expectLuaResult(l, when, "backup.active, calls", state)
			if got := l.Members(policytest.Service); got != members {
				t.Errorf("%s: the table has %s, want %s", when, got, members)
			}
		}
		l.Advance(11 * time.Second)
		expect("before the pause", "true +", "192.168.0.2:80*1")

		pauseFor(l, "10m", "backup")
		l.Advance(2 * time.Second)
		expect("during the pause", "false +-", "192.168.0.1:80*1 192.168.0.2:80*1")

		l.Advance(10*time.Minute - time.Second)
		expect("after the pause", "true +-+", "192.168.0.2:80*1")
	})
}

func TestAPlanKnowsThatAPausedWindowKeepsNoServerOut(t *testing.T) {
	const src = `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", real_server "192.168.0.2:80" }
window { name = "backup", cron = "* * * * *", duration = "1h", maintenance = { "192.168.0.1" } }`
	planned := policytest.Load(t, "policy.lua", src, policy.Options{}).Config()
	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		pauseFor(l, "1h", "backup")
		l.Advance(time.Second)
		running, err := control.RunningOf(l.Status())
		if err != nil {
			l.Fatal(err)
		}
		table, err := l.Kernel.Table()
		if err != nil {
			l.Fatal(err)
		}

		steps, err := control.Previewer{Running: running}.Preview(l.Context(), planned, table)

		if err != nil || len(steps) > 0 {
			l.Errorf("got the steps %v and the error %v, want neither", steps, err)
		}
	})
}

func TestAPauseOutlastsAnEditThatMovesLinesAndClearsTheStore(t *testing.T) {
	const src = `every("1m", function() end)
on("down", remedy { function() end })
window { cron = "@daily", duration = "1h" }`
	const edit = `cleared = false on("reload", function() for _, key in ipairs(store.keys()) do store.delete(key) end cleared = true end)
window { cron = "@weekly", duration = "2h" }
`
	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		pauseFor(l, "1h", "policy.lua:1", "policy.lua:2", "1")

		l.Load(edit + src)
		l.Advance(time.Minute)

		expectLuaResult(l, "after the edit", "cleared", "true")
		var paused []string
		for _, p := range l.PolicyStatus().Pauses {
			paused = append(paused, string(p.Kind)+" "+p.Name)
		}
		if got, want := strings.Join(paused, ", "), "job policy.lua:3, remedy policy.lua:4, window 2"; got != want {
			t.Errorf("got the pauses of %s, want %s", got, want)
		}
	})
}

func TestAWrongPauseChangesNothing(t *testing.T) {
	const src = `every("1m", { name = "backup" }, print)
window { name = "backup", cron = "@daily", duration = "1h" }
on("down", remedy { name = "restart", print })`
	restart := []string{"restart"}
	tests := map[string]request.Pause{
		`unknown name "x"; known: job backup, remedy restart, window backup`: {Names: []string{"restart", "x"}, For: "1h"},
		`matches job backup in policy.lua, window backup in policy.lua`:      {Names: []string{"restart", "backup"}, For: "1h"},

		`there is no policy "b.lua"`: {Names: restart, For: "1h", Policy: "b.lua"},
		`want a duration above zero`: {Names: restart},
		`want one or more names`:     {For: "1h"},
		`want only one of`:           {Names: restart, For: "1h", Resume: true},
		`restart is not paused`:      {Names: restart, Resume: true},
	}
	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		for want, request := range tests {
			_, err := l.Engine.Pause(l.Context(), request)
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%+v: got the error %v, want %q", request, err, want)
			}
		}
		if pauses := l.PolicyStatus().Pauses; len(pauses) > 0 {
			t.Errorf("got the pauses %v, want none", pauses)
		}
	})
}
