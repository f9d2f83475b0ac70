package luaapi

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine"
	"luavs/engine/journal"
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
