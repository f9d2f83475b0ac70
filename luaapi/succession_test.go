package luaapi

import (
	"strings"
	"testing"
	"time"
)

func TestAHandlerCanHaveSeveralEvents(t *testing.T) {
	const policy = `heard = "" on({ "start", "reload", "start" }, function(ev) heard = heard .. ev.kind end)
on({ "start", "reload" }, function() heard = "cancelled" end):cancel()`
	withActivePolicy(t, policy, func(l *live) {
		l.pass(time.Second)
		l.expect("at the start", l.lua("return heard"), "start")
		l.load(policy)
		l.pass(time.Second)
		l.expect("after a reload", l.lua("return heard"), "reload")
	})
	for events, want := range map[string]string{
		`{}`:                    "want an event name",
		`{ "up", 1 }`:           "want an event name",
		`{ "up", "relaod" }`:    `did you mean "reload"`,
		`{ "up", down = true }`: `unknown field "down"`,
	} {
		_, err := Load(t.Context(), "policy.lua", []byte("on("+events+", print)"), Options{Log: quiet})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", events, err, want)
		}
	}
}

func TestAReloadWarnsOfAStartHandlerThatHasNotRun(t *testing.T) {
	const old = `on("start", function() print "old" end)`
	for next, wantsWarning := range map[string]bool{
		old + "\n" + `on("start", function() print "new" end)`: true,
		"\n" + `on("start", function() print "changed" end)`:   true,
		"-- moved\n" + old: false,
		`on({ "start", "reload" }, function() print "new" end)`:             false,
		`local function f() print "new" end on("start", f) on("reload", f)`: false,
	} {
		withActivePolicy(t, old, func(l *live) {
			l.load(next)
			l.load(next)
			l.pass(time.Second)
			want := 0
			if wantsWarning {
				want = 1
			}
			status, err := l.engine.Status(l.Context())
			if err != nil || len(status.Policies[0].Hints) != want {
				t.Errorf("%s\nwant %d hints, got %+v, %v", next, want, status.Policies, err)
			}
			log := l.logged.String()
			if strings.Count(log, "start handler has not run") != want || strings.Count(log, "at=policy.lua:2") != want {
				t.Errorf("%s\nwant %d warnings, got:\n%s", next, want, log)
			}
		})
	}
}

func TestTheFailureOfAHandlerOutlastsAReload(t *testing.T) {
	const work = `function() assert(store.get "repaired", "undone") end`
	for name, policy := range map[string]string{
		"start":          `on("start", ` + work + `)`,
		"event":          `on("up", ` + work + `) virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80" }`,
		"virtual server": `virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80", on = { up = ` + work + ` } }`,
		"window":         `window { name = "w", cron = "0 0 * * *", duration = "1h", enter = ` + work + ` }`,
	} {
		policy = "\n" + policy // The first line has a handler of the test itself.
		withActivePolicy(t, policy, func(l *live) {
			expectFailures := func(when string, want int) {
				l.pass(2 * time.Second)
				if got := l.policy.failures(); strings.Count(strings.Join(got, "\n"), "undone") != want {
					t.Errorf("%s, %s: got %q, want %d failures", name, when, got, want)
				}
			}
			expectFailures("at first", 1)
			l.load(policy)
			expectFailures("after a reload", 1)
			l.load("-- another line\n" + policy)
			expectFailures("after an edit elsewhere", 1)
			l.load(strings.Replace(policy, "repaired", "fixed", 1))
			expectFailures("after an edit of the handler", 0)
		})
	}
}

func TestAnInheritedFailureEndsWhenTheWorkIsDone(t *testing.T) {
	const work = `local function work() assert(store.get "repaired", "undone") end` + "\n"
	for _, handlers := range []string{
		`on({ "start", "reload" }, work)`,
		`on("start", work) on("reload", work)`,
		`on({ "up", "down" }, work) virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80" }`,
	} {
		withActivePolicy(t, work+handlers, func(l *live) {
			l.pass(2 * time.Second)
			if len(l.policy.failures()) != 1 {
				t.Errorf("%s: got %q, want a failure", handlers, l.policy.failures())
			}
			l.lua(`store.set("repaired", true)`)
			l.load(work + handlers)
			l.lua(`health["192.168.0.1:80"] = false`)
			l.pass(3 * time.Second)
			l.expect(handlers, strings.Join(l.policy.failures(), ""), "")
		})
	}
}
