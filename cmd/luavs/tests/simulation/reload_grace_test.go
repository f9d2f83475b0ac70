package simulation

import (
	"context"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/internal/testkit/servertest"
)

// outsideCalls logs the beginning and the end of a program, which takes 20 seconds here.
const outsideCalls = `
local function call(what)
  log.info("CALL " .. what)
  try(exec.run { "/bin/true", timeout = "1m" })
  log.info("CALL " .. what .. " has returned")
end
`

var loggedCall = regexp.MustCompile(`msg="CALL ([^"]+)"`)

// A workload is code that begins soon after a site has started, by its schedule or because s1 fails for a while.
type workload struct {
	name, code string
	hasOutage  bool
	calls      int
}

var workloads = []workload{
	{name: "job", calls: 3, code: `cron("0 3 * * *", { name = "backup" }, function()
  local rs = pool:find "s2"
  try(rs:drain { duration = "1h" })
  call("pause " .. rs.state)
  spawn(function()
    call "copy"
    rs:resume()
    after("15s", function() call("report " .. rs.state) end)
  end)
end)`},
	{name: "handlers", calls: 3, hasOutage: true, code: `
on("down", function(ev)
  call "open a ticket"
  sleep "20s"
  call("comment " .. ev.server.state)
  store.set("ticket", 7)
end)
on("up", function() if store.get "ticket" then call("close " .. store.get "ticket") end end)`},
	{name: "remedy", calls: 2, hasOutage: true, code: `
on("down", remedy { grace = "1s", function() call "stop" call "start" end })`},
	{name: "roll", calls: 3, code: `
cron("0 3 * * *", { name = "patch" }, roll { service = pool, function(rs) call("patch " .. rs.name) end })`},
}

// These are the seconds of a play at which something happens.
const outageBegins, outageEnds, lastReload, playEnds = 15, 45, 100, 150

// play returns the outside calls of the workload, if its file is edited at some seconds.
func (l workload) play(t *testing.T, limits string, reloads ...int) (calls []string) {
	s := site{topology: single, policy: webPolicies[0], service: netip.MustParseAddrPort(defaultService), addrs: parseAddrs(fourServers)}
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2026, time.January, 5, 2, 59, 40, 0, time.Local)))
		ctx, cancel := context.WithCancel(t.Context())
		w := newWorld(ctx, s, dir)
		for _, d := range w.directors {
			d.appendix = limits + outsideCalls + l.code + "\n"
			d.writePolicy()
			d.start()
		}
		for second := range playEnds {
			if l.hasOutage && second == outageBegins {
				w.take(step{action: serverRefuses, server: 1})
			}
			if l.hasOutage && second == outageEnds {
				w.take(step{action: serverRecovers, server: 1})
			}
			if slices.Contains(reloads, second) {
				w.take(step{action: reload})
			}
			time.Sleep(time.Second)
		}
		for _, match := range loggedCall.FindAllStringSubmatch(w.logText.String(), -1) {
			calls = append(calls, match[1])
		}
		cancel()
		w.end()
	})
	return calls
}

func TestAReloadWithGraceChangesNoOutsideCall(t *testing.T) {
	servertest.Slow(t)
	const withGrace = `limits { reload_grace = "10m" }`
	var everySecond []int
	for second := 1; second <= lastReload; second++ {
		everySecond = append(everySecond, second)
	}
	// Single reloads are closer together than any two steps of a workload that wait.
	const spacing = 10
	schedules := map[string][]int{"every second": everySecond}
	for second := outageBegins; second <= lastReload; second += spacing {
		schedules[fmt.Sprint("at second ", second)] = []int{second}
	}

	for _, l := range workloads {
		t.Run(l.name, func(t *testing.T) {
			want := l.play(t, withGrace)
			if len(want) != 2*l.calls {
				t.Fatalf("without a reload got %q, want the beginning and the end of %d calls", want, l.calls)
			}
			for when, reloads := range schedules {
				t.Run(when, func(t *testing.T) {
					servertest.Sampled(t)
					got := l.play(t, withGrace, reloads...)
					if diff := cmp.Diff(want, got); diff != "" {
						t.Errorf("the reloads change the calls (-without +with):\n%s", diff)
					}
				})
			}
			withoutGrace := l.play(t, `limits { reload_grace = 0 }`, everySecond...)
			if slices.Equal(withoutGrace, want) {
				t.Error("the reloads change nothing without any grace either, so they miss the work")
			}
		})
	}
}
