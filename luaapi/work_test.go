package luaapi

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine"
	"luavs/engine/journal"
	"luavs/engine/model"
)

const busyPolicy = `virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80" }
cron("10 * * * * *", { name = "nightly" }, function()
  pcall(sleep, "1h")
end)
after("1m", function() print "too late" end)
on("up", function() end)
on("down", function()
  wait(spawn(function()
    coroutine.wrap(function() sleep "1h" end)()
  end))
end)
window { name = "w", cron = "TZ=UTC @daily", duration = "1h", enter = function() sleep "1h" end }
every("1h", function() end):cancel() after("1h", print):cancel()`

var workNumber = regexp.MustCompile(`#\d+`)

// work returns the sorted work of the policy, without numbers.
func (l *live) work() string {
	l.Helper()
	status, err := l.engine.Status(l.Context())
	if err != nil {
		l.Fatal(err)
	}
	var lines []string
	for _, w := range status.Policies[0].Work {
		lines = append(lines, workNumber.ReplaceAllString(w.Title(), "")+", "+w.About+", "+w.Progress(status.Now))
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// entries returns the entries of a kind, without numbers.
func (l *live) entries(kind journal.Kind) (text string) {
	for _, e := range l.engine.Journal().Find(journal.Query{}).Entries {
		if e.Kind == kind {
			text += workNumber.ReplaceAllString(e.Text(), "") + "\n"
		}
	}
	return text
}

// withBusyPolicy runs f 30 seconds after midnight, while work of each kind is running or pending.
func withBusyPolicy(t *testing.T, f func(l *live)) {
	withActivePolicy(t, "", func(l *live) {
		l.load(busyPolicy)
		l.pass(5 * time.Second)
		l.lua(`health["192.168.0.1:80"] = false`)
		l.pass(5 * time.Second)
		l.lua(`health["192.168.0.1:80"] = true`)
		l.pass(20 * time.Second)
		f(l)
	})
}

func TestTheStatusHasAllWork(t *testing.T) {
	withBusyPolicy(t, func(l *live) {
		want := `^after policy.lua:5, , due in 30s
handler policy.lua:12, enter of window w, waiting at policy.lua:12 for 30s
handler policy.lua:6, up of 192.168.0.1:80, queued
handler policy.lua:7, down of 192.168.0.1:80, waiting at policy.lua:8 for 2.s
job nightly, , waiting at policy.lua:3 for 20s
task policy.lua:8, , waiting at policy.lua:9 for 2.s$`
		if got := l.work(); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
		status, _ := l.engine.Status(l.Context())
		w := status.Windows()[0]
		l.expect("window", w.Until.Sub(status.Now).String()+" "+w.Next.Sub(status.Now).String(), "59m30s 23h59m30s")
	})
}

func TestAnOperatorCancelsEachKindOfWork(t *testing.T) {
	withBusyPolicy(t, func(l *live) {
		for _, name := range []string{"policy.lua:5", "policy.lua:6", "policy.lua:7", "policy.lua:8", "policy.lua:12", "nightly"} {
			request := engine.JobRequest{Name: name, By: "maria"}
			if _, err := l.engine.CancelWork(l.Context(), request); err != nil {
				t.Error(err)
			}
			l.pass(0)
			if _, err := l.engine.CancelWork(l.Context(), request); err == nil {
				t.Errorf("%s was cancelled twice", name)
			}
		}
		l.expect("work", l.work(), "")
		l.expectIn("history", l.entries(journal.JobCancelled), "after policy.lua:5 cancelled, by maria: it was due in 30s")
		l.expectIn("the job's result", l.entries(journal.JobInterrupted), "cancelled by maria; it was waiting at policy.lua:3")
		l.pass(time.Minute)
		l.expectIn("the next run", l.work(), "job nightly")
		if strings.Contains(l.logged.String(), "too late") {
			t.Error("the cancelled after has run")
		}
	})
}

func TestAReloadReportsWhatItCancels(t *testing.T) {
	withBusyPolicy(t, func(l *live) {
		l.load("")
		l.pass(0)
		for _, line := range []string{"policy.lua:3", "policy.lua:5", "policy.lua:6", "policy.lua:8", "policy.lua:9", "policy.lua:12"} {
			l.expectIn("log", l.logged.String(), line)
			l.expectIn("history", l.entries(journal.JobInterrupted), line)
		}
		l.load(`for i = 1, 100 do after(i, print) end`)
		l.load("")
		l.expectIn("history", l.entries(journal.JobInterrupted), "80 functions were running or pending")
	})
}

func TestOnlyTheRepairOfARemedyIsWork(t *testing.T) {
	withActivePolicy(t, `virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80" }
on("down", remedy { function()
  sleep "1h"
end })`, func(l *live) {
		l.pass(5 * time.Minute)
		l.expect("idle", l.work(), "")
		l.lua(`health["192.168.0.1:80"] = false`)
		l.pass(time.Minute)
		got, _, _ := strings.Cut(l.work(), " for ")
		l.expect("repairing", got, "remedy policy.lua:2, 192.168.0.1:80, waiting at policy.lua:3")
	})
}

// cancel cancels work as an operator.
func (l *live) cancel(name string) model.Work {
	l.Helper()
	w, err := l.engine.CancelWork(l.Context(), engine.JobRequest{Name: name, By: "maria"})
	if err != nil {
		l.Fatal(err)
	}
	return w
}

// problemsNamed returns the servers and the evidence of the policy's problems with a name.
func (l *live) problemsNamed(name model.ProblemName) (text string) {
	for _, p := range l.policy.problems() {
		if p.Name == name {
			text += p.Addr + ": " + p.Evidence
		}
	}
	return text
}

func TestACancelledRemedyEndsAsAtAReload(t *testing.T) {
	withActivePolicy(t, `web = virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80" }
on("down", remedy { backoff = "1m", function(ev) ev.server:drain() sleep "1h" end })`, func(l *live) {
		const state = `return web.servers[1].state`
		l.pass(5 * time.Minute)
		l.lua(`health["192.168.0.1:80"] = false`)
		l.pass(time.Minute)
		l.expect("repairing", l.lua(state), "draining")
		l.cancel("policy.lua:2")
		l.pass(time.Second)
		l.expect("cancelled", l.lua(state), "down")
		l.expect("problem", l.problemsNamed(model.ProblemFunctionFailed), "")
		l.expectIn("history", l.entries(journal.RemedyFailed), "an operator has cancelled it")
		l.pass(2 * time.Minute)
		l.expect("the next attempt", l.lua(state), "draining")
	})
}

func TestARollThatIsCancelledOrTimesOutIsAProblem(t *testing.T) {
	for cause, end := range map[string]func(*live){
		"cancelled by maria": func(l *live) { l.cancel("nightly") },
		"after 30m0s":        func(l *live) { l.pass(30 * time.Minute) },
	} {
		withActivePolicy(t, `web = virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80" }
cron("1 * * * *", { name = "nightly", timeout = "30m" }, roll { service = web, function() sleep "1h" end })`, func(l *live) {
			l.pass(5 * time.Minute)
			l.expect("rolling", l.problemsNamed(model.ProblemRollStopped), "")
			end(l)
			l.pass(time.Minute)
			l.expectIn("server", l.problemsNamed(model.ProblemRollStopped), "192.168.0.1:80: ")
			l.expectIn("cause", l.problemsNamed(model.ProblemRollStopped), cause)
			if _, err := l.engine.Order(l.Context(), engine.Order{Do: engine.DoResume, Server: "192.168.0.1:80"}); err != nil {
				t.Fatal(err)
			}
			l.pass(time.Minute)
			l.expect("resumed", l.problemsNamed(model.ProblemRollStopped), "")
		})
	}
}

func TestTheLatestMarkOfAnOwnerReplacesItsEarlierOne(t *testing.T) {
	for owner, want := range map[string]string{"": "up", `owner = "breaker"`: "maintenance"} {
		withActivePolicy(t, `web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }`, func(l *live) {
			l.lua(`web.servers[1]:maintenance() web.servers[1]:drain { duration = "1s", ` + owner + ` }`)
			l.pass(time.Minute)
			l.expect(owner, l.lua(`return web.servers[1].state`), want)
		})
	}
}

func TestAReloadWaitsOnlyForRunningWorkAndNotForEver(t *testing.T) {
	for policy, want := range map[string]time.Duration{
		`local function tick() after(1, tick) end tick()`:                                              0,
		`after(1, function() spawn(sleep, "1h") end)`:                                                  0,
		`after(1, function() sleep "1h" end)`:                                                          31 * time.Second,
		`on("reload", function() sleep "1h" end)`:                                                      30 * time.Second,
		`cron("10 * * * * *", function() sleep "1h" end)`:                                              10 * time.Minute,
		`for _, at in ipairs { 10, 40 } do cron(at .. " * * * * *", function() sleep "49.5s" end) end`: 30 * time.Second,
	} {
		withActivePolicy(t, "", func(l *live) {
			l.load(policy)
			l.pass(30 * time.Second)
			asked := time.Now()
			l.policy.DelayReload(asked.Add(10 * time.Minute))
			for l.policy.DelaysReload() && time.Since(asked) < time.Hour {
				l.pass(time.Second)
			}
			l.expect(policy, time.Since(asked).String(), want.String())
		})
	}
}

func TestCancelledWorkNamesTheServersThatStayOut(t *testing.T) {
	withActivePolicy(t, `web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", real_server "192.168.0.2:80", real_server "192.168.0.3:80" }
after(1, function()
  for _, rs in ipairs(web.servers) do rs:drain() end
  web.servers[1]:resume() web.servers[2]:drain { duration = "1h" } sleep "1h"
end)`, func(l *live) {
		l.pass(time.Minute)
		l.expect("kept out", strings.Join(l.cancel("policy.lua:2").KeepsOut, ", "), "192.168.0.3:80 in tcp 10.0.0.1:80")
	})
}
