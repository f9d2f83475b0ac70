package joblib

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/internal/testkit/luatest"
)

// newPolicy returns a loading policy with the functions of a scheduler.
func newPolicy(t *testing.T) *luatest.Policy {
	p := luatest.NewPolicy(t)
	s := NewScheduler(p.Env, "jobs")
	p.Define(map[string]lua.LGFunction{"every": s.Every, "cron": s.Cron, "after": s.After, "watch": s.WatchFile})
	return p
}

func TestJobsGetUniqueNames(t *testing.T) {
	for code, want := range map[string]string{
		`every("1h", print) every("1h", print)`:                                      "every 1h0m0s=test.lua:1, every 1h0m0s#2=test.lua:1#2",
		`cron("0  3 * * *", { name = "backup" }, print)`:                             "backup=backup",
		`every(60, { name = "a" }, print):cancel() every(60, { name = "a" }, print)`: "a=a, a=a",
	} {
		p := newPolicy(t)
		p.Must(t, code)
		var names []string
		for _, j := range p.Jobs {
			names = append(names, j.Tracking.ID+"="+j.Tracking.Name)
		}
		if got := strings.Join(names, ", "); got != want || len(p.Mistakes) > 0 {
			t.Errorf("%s: got %q with the mistakes %q, want %q", code, got, p.Mistakes, want)
		}
	}
}

func TestAWrongCallIsOneMistakeAndTheFileContinues(t *testing.T) {
	for code, want := range map[string]string{
		`every("soon", print)`:                    "every: ",
		`cron("61 * * * *", print)`:               "cron: ",
		`after("1s")`:                             "after: want a function",
		`every(60, { timezone = "Mars" }, print)`: "unknown time zone",
		`every(60, { name = "a" }, print) every(9, { name = "a" }, print)`: `another job is already named "a"`,
	} {
		p := newPolicy(t)
		p.Must(t, code+":cancel()")
		if len(p.Mistakes) != 1 || !strings.Contains(p.Mistakes[0], want) {
			t.Errorf("%s: got %q, want %q", code, p.Mistakes, want)
		}
	}
}

func TestAJobThatHasEndedFreesItsTimerAndRunsNoMore(t *testing.T) {
	p := newPolicy(t)
	p.Must(t, `runs = 0 local function count() runs = runs + 1 end after("1s", count) every("1s", count):cancel()`)
	p.Activate()
	for _, j := range slices.Repeat(p.Jobs, 2) {
		j.Run(t.Context())
	}
	if runs, timers := p.Must(t, `print(runs)`), p.Host.Limits.Timers.Taken(); runs != "1" || timers != 0 {
		t.Errorf("got %s runs and %d timers, want 1 and 0", runs, timers)
	}
}

func TestATimeoutIsAFailureOfTheJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPolicy(t)
		p.Define(map[string]lua.LGFunction{"sleep": NewTasks(p.Env).Sleep})
		p.Must(t, `every("1h", { timeout = "1m" }, function() sleep("2m") end)`)
		p.Activate()
		if err := p.Jobs[0].Tracking.Run(t.Context()); !errors.Is(err, model.ErrJobTimeout) || len(p.Failures()) != 1 {
			t.Errorf("got %v, and the status shows %q", err, p.Failures())
		}
	})
}

func TestAWatchCallsItsFunctionOncePerChange(t *testing.T) {
	p, path := newPolicy(t), filepath.Join(t.TempDir(), "flag")
	p.Set("path", path)
	p.Must(t, `calls = 0 watch(path, function() calls = calls + 1 end)`)
	p.Activate()
	p.Jobs[0].Run(t.Context())
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	p.Jobs[0].Run(t.Context())
	p.Jobs[0].Run(t.Context())
	if calls := p.Must(t, `print(calls)`); calls != "1" {
		t.Errorf("got %s calls, want 1", calls)
	}
}

func TestAJobThatIsCancelledWhileItWaitsForItsTurnDoesNotRun(t *testing.T) {
	for _, kind := range []string{"after", "every"} {
		synctest.Test(t, func(t *testing.T) {
			p := newPolicy(t)
			p.Define(map[string]lua.LGFunction{"become_due": func(*lua.LState) int {
				go p.Jobs[0].Run(t.Context())
				synctest.Wait()
				return 0
			}})
			p.Must(t, `runs = 0 job = `+kind+`("1s", function() runs = runs + 1 end)`)
			p.Activate()

			p.Must(t, `become_due() job:cancel()`)
			synctest.Wait()

			if runs := p.Must(t, `print(runs)`); runs != "0" {
				t.Errorf("%s: got %s runs, want 0", kind, runs)
			}
		})
	}
}

func TestJobsOfOneLineKeepTheirOwnErrors(t *testing.T) {
	p := newPolicy(t)
	p.Must(t, `for n = 1, 3 do every(60, function() assert(n == 3, "oops") end) end`)
	p.Activate()
	for _, j := range p.Jobs {
		j.Run(t.Context())
	}
	want := []string{"every 1m0s at test.lua:1 failed: test.lua:1: oops", "every 1m0s at test.lua:1#2 failed: test.lua:1: oops"}
	if got := p.Failures(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTheTextOfAJobHasNoNumber(t *testing.T) {
	newPolicy(t).Must(t, `for _ = 1, 2 do assert(tostring(every(60, print)) == "every 1m0s at test.lua:1") end`)
}
