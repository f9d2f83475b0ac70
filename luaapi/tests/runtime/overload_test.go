package runtime_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/config"
	"luavs/engine/model/problem"
	"luavs/internal/testkit/policytest"
)

// keepBusy makes every other task wait for up to turn whenever it needs the VM, until stop is called.
func keepBusy(l *policytest.Live, turn time.Duration) (stop func()) {
	ctx, cancel := context.WithCancel(l.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for ctx.Err() == nil {
			l.Env().VM.Do(ctx, func(*lua.LState) error {
				time.Sleep(turn)
				return nil
			})
		}
	})
	synctest.Wait() // The first turn has begun.
	return func() {
		cancel()
		running.Wait()
	}
}

func expectProblems(l *policytest.Live, when string, want ...problem.Name) {
	l.Helper()
	var got []problem.Name
	problems := l.Status().Open
	for _, service := range l.PolicyStatus().Services {
		problems = append(problems, service.Open...)
	}
	for _, problem := range problems {
		got = append(got, problem.Name)
	}
	if !slices.Equal(got, want) {
		l.Errorf("%s: got the problems %+v, want %v", when, problems, want)
	}
}

func TestABusyPolicyJudgesAServerByItsOwnTime(t *testing.T) {
	const policy = `
		changed = false
		virtual_server "10.0.0.1:80" {
		  check = check.lua { every = "2s", timeout = "1s", rise = 1, fall = 1, function(rs)
		    if changed and rs.addr == "192.168.0.2:80" then %s end
		    return true
		  end },
		  real_server "192.168.0.1:80", real_server "192.168.0.2:80",
		}`
	tests := []struct {
		name, code string
		outages    int
	}{
		{"responds at once", `sleep "1ms"`, 0},
		{"responds just in time", `for i = 1, 3 do sleep "330ms" end`, 0},
		{"responds to another task", `try(wait(spawn(sleep, "100ms"), "200ms"))`, 0},
		{"closes a neglected connection", `sleep "1ms" try(nil, "closed", "local")`, 0},
		{"responds just too late", `for i = 1, 3 do sleep "340ms" end`, 1},
		{"hangs", `sleep "1h"`, 1},
		{"hangs in another task", `wait(spawn(sleep, "1h"))`, 1},
		{"refuses", `sleep "1ms" try(nil, "connection refused", "refused")`, 1},
	}
	for _, tt := range tests {
		for _, turn := range []time.Duration{70 * time.Millisecond, 700 * time.Millisecond, 13 * time.Second} {
			t.Run(fmt.Sprint(tt.name, " ", turn), func(t *testing.T) {
				policytest.WithActivePolicy(t, fmt.Sprintf(policy, tt.code), func(l *policytest.Live) {
					l.Advance(5 * time.Second)
					before := l.Members(policytest.Service)
					l.RunLua("changed = true")
					stop := keepBusy(l, turn)
					defer stop()

					l.Advance(2 * time.Minute)

					l.ExpectLogged("server down", tt.outages)
					after := l.Members(policytest.Service)
					if (after == before) != (tt.outages == 0) {
						t.Errorf("the table went from %q to %q, with %d outages", before, after, tt.outages)
					}
				})
			})
		}
	}
}

func TestABusyPolicyDoesNotExcuseACheckThatRepeatsAFailingCall(t *testing.T) {
	const policy = `
		failures = 0
		virtual_server "10.0.0.1:80" {
		  check = check.lua { timeout = "1s", fall = 1, function()
		    for i = 1, failures do bytes.unpack(">I4", "") sleep "1ms" end
		    for i = 1, 10 do sleep "1ms" end
		    return true
		  end },
		  real_server "192.168.0.1:80",
		}`
	for failures, outages := range map[string]int{"9": 0, "math.huge": 1} {
		t.Run(failures, func(t *testing.T) {
			policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
				l.Advance(5 * time.Second)
				l.RunLua("failures = " + failures)
				stop := keepBusy(l, 200*time.Millisecond)
				defer stop()

				l.Advance(20 * time.Second)

				l.ExpectLogged(`msg="server down"`, outages)
			})
		})
	}
}

func TestAnOverloadIsOneProblemOfThePolicy(t *testing.T) {
	const policy = `
		local function respond() sleep "10ms" return true end
		vrrp "v" { interface = "eth0", id = 1, addresses = "203.0.113.1", track = { check.lua { fall = 1, respond } } }
		virtual_server "10.0.0.1:80" {
		  check = check.lua { function(rs)
		    local began = time.now()
		    respond()
		    return try(rs.addr == "192.168.0.1:80" or time.now() - began < 2, "closed as idle", "local")
		  end },
		  servers_from = source.lua { every = "5s", function() respond() return { "192.168.0.1:80", "192.168.0.2:80" } end },
		  policy = { every = "5s", decide = function(vs) vs:attempt("query", respond) return vs:up() end },
		}`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		stop := keepBusy(l, 50*time.Millisecond)
		l.Advance(time.Minute)
		expectProblems(l, "with short waits")
		stop()

		stop = keepBusy(l, 40*time.Second)
		l.Advance(10 * time.Second)
		expectProblems(l, "before any check has had a turn", problem.PolicyOverloaded)
		for range 20 {
			l.Advance(17 * time.Second)
			expectProblems(l, "with long waits", problem.PolicyOverloaded)
			l.Expect("the tracked check", l.Policy.Config().VIPs[0].Track()[0].State.String(), "up")
		}
		stop()

		l.Advance(time.Minute)
		expectProblems(l, "afterwards")
	})
}

func TestABusyPolicyDoesNotMakeAWatchedSourceLate(t *testing.T) {
	const policy = `
		virtual_server "10.0.0.1:80" {
		  servers_from = source.lua { timeout = "1s", watch = function(publish)
		    sleep "100ms"
		    publish { "192.168.0.1:80" }
		    sleep "1h"
		  end },
		}`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		stop := keepBusy(l, 3*time.Second)
		defer stop()

		l.Advance(time.Minute)

		l.ExpectLogged("no list within", 0)
		l.ExpectIn("the table", l.Members(policytest.Service), "192.168.0.1")
	})
}

func TestOnlyLongWaitsAreAnOverload(t *testing.T) {
	const pollingCheck = `virtual_server "10.0.0.1:80" {
		  check = check.lua { function() for i = 1, 80 do sleep "1ms" end return true end },
		  real_server "192.168.0.1:80",
		}`
	spoiledCheck := strings.Replace(pollingCheck, "return true", `try(nil, "closed as idle", "local")`, 1)
	overloaded := []problem.Name{problem.PolicyOverloaded}
	tests := []struct {
		name, policy string
		tasks        int
		turn         time.Duration
		want         []problem.Name
	}{
		{"many short waits of a check", pollingCheck, 1, 20 * time.Millisecond, nil},
		{"many long waits of a check", pollingCheck, 1, 200 * time.Millisecond, overloaded},
		{"short waits that spoil a check", spoiledCheck, 1, 20 * time.Millisecond, overloaded},
		{"a short queue that never empties", `x = 1`, 3, 20 * time.Millisecond, nil},
		{"a long queue", `x = 1`, 20, 20 * time.Millisecond, overloaded},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			policytest.WithActivePolicy(t, tt.policy, func(l *policytest.Live) {
				for range tt.tasks {
					stop := keepBusy(l, tt.turn)
					defer stop()
				}

				l.Advance(time.Minute)

				expectProblems(l, "after a minute", tt.want...)
			})
		})
	}
}

// The runs of a check with a cron schedule start together, so the last one waits for all others.
func TestABurstOfChecksIsNoOverload(t *testing.T) {
	const policy = `virtual_server "10.0.0.1:80" {
		  check = check.lua { every = "1s", function() return true end },
		  real_server "192.168.0.1:80",
		}`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(5 * time.Second)

		stop := keepBusy(l, 4*time.Second)
		stop()

		l.Advance(10 * time.Second)
		expectProblems(l, "after the burst")
	})
}

func TestABusyPolicyDoesNotMakeTheDirectorIneligible(t *testing.T) {
	policytest.WithActivePolicy(t, "", func(l *policytest.Live) {
		// The test calls the function itself, so that the machine's addresses stay untouched.
		l.Adjust = func(config *config.Config) { config.VIPs = nil }
		l.Load(`announce "203.0.113.10" { fit = function() sleep "1s" return true end }`)
		stop := keepBusy(l, time.Minute)
		defer stop()

		isEligible, _, err := l.Policy.Config().VIPs[0].Fit(l.Context())

		if err != nil || !isEligible {
			l.Errorf("got %v and %v, want an eligible director", isEligible, err)
		}
	})
}

func TestABusyPolicyDoesNotMakeANotifierFail(t *testing.T) {
	const policy = `
		pager = notify.call { function(message)
		  sleep "1s"
		  if message.text:find "disk" then print "delivered" end
		end }`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		stop := keepBusy(l, time.Minute)
		defer stop()

		l.RunLua(`pager "the disk is full"`)
		l.Advance(10 * time.Minute)
		l.ExpectLogged("delivered", 1)

		err := l.Policy.Notifiers()[0].Test(l.Context())
		if err != nil {
			l.Errorf("sending a test: %v", err)
		}
	})
}
