package daemon

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"luavs/internal/testkit/hosttest"
	"luavs/internal/testkit/servertest"
)

// feedbackPrelude gives each director a service, which the check app tests. A restart takes it down for a time.
const feedbackPrelude = `
local takes, waits, priority = %q, %t, %d
local app = check.lua { every = "2s", fall = 1, rise = 1, function()
  return not store.get "outage" and not store.get "restarting"
end }
local function restart()
  tell "restart"
  store.set("restarting", true, { ttl = takes })
  if waits then sleep(takes) end
end
local is_started = false
local function start()
  if is_started then return tell "start" end
  is_started = true
  restart()
end
local function vip(id, track)
  vrrp("vip" .. id) {
    interface = "lan", id = id, peers = { "10.0.0.2", "10.0.0.3" }, priority = priority, prefer = true,
    track = track, on = { unfit = function() end },
  }
end
local function farm() virtual_server "10.0.0.1:80" { check = app, real_server "192.168.0.1:80" } end
`

// A quick restart fails at most one run of the check, and a slow one outlasts an election.
const (
	quickRestart = 1900 * time.Millisecond
	slowRestart  = 20 * time.Second
)

// A feedbackSite has handlers that act on what it checks.
type feedbackSite struct {
	name, policy string
	isPair       bool

	// loopsIfSlow marks a limit that keepalived has too: each restart loses a real election, whose winner then restarts.
	loopsIfSlow bool

	// settles is how long the actions may go on after the disturbance. The test then watches for longer than any pause
	// that a loop would make.
	settles, watch time.Duration
}

var feedbackSites = []feedbackSite{
	{
		name: "master restarts a tracked service", policy: `vip(1, app) on("master", restart)`,
		settles: 7 * time.Minute, watch: 12 * time.Minute,
	},
	{
		name: "master restarts the only server", policy: `farm() vip(1) on("master", restart)`,
		settles: 7 * time.Minute, watch: 12 * time.Minute,
	},
	{
		name: "two VIPs restart one service", policy: `vip(1, app) vip(2, app) on("master", restart)`,
		settles: 13 * time.Minute, watch: 12 * time.Minute,
	},
	{
		name:    "a timer postpones each repeat",
		policy:  `vip(1, app) on("master", function() restart() after("11m", function() end) end)`,
		settles: 35 * time.Minute, watch: 12 * time.Minute,
	},
	{
		name:    "a timer postpones each repeat for over an hour",
		policy:  `vip(1, app) on("master", function() restart() after("61m", function() end) end)`,
		settles: 185 * time.Minute, watch: 62 * time.Minute,
	},
	{
		name: "master restarts a service and keeps running",
		policy: `vip(1, app) on("master", function(ev)
		  restart()
		  sleep "5s"
		  while ev.vip.fit do sleep "1s" end
		end)`,
		settles: 7 * time.Minute, watch: 62 * time.Minute,
	},
	{
		name: "down restarts the server", policy: `farm() on("down", restart)`,
		settles: time.Minute, watch: time.Minute,
	},
	{
		name: "a remedy restarts the server", policy: `farm() on("down", remedy { restart })`,
		settles: 2 * time.Minute, watch: 12 * time.Minute,
	},
	{
		name: "a pair with weights restarts", policy: `vip(1, { { app, weight = 2 } }) on("master", restart)`,
		isPair: true, loopsIfSlow: true, settles: time.Minute, watch: time.Minute,
	},
	{
		name: "a pair with weights only starts", policy: `vip(1, { { app, weight = 2 } }) on("master", start)`,
		isPair: true, settles: time.Minute, watch: time.Minute,
	},
	{
		name: "a pair without weights only starts", policy: `vip(1, app) on("master", start)`,
		isPair: true, settles: time.Minute, watch: time.Minute,
	},
}

// After the last outside disturbance, actions stop.
func TestHandlersThatActComeToRest(t *testing.T) {
	servertest.Slow(t)
	for _, site := range feedbackSites {
		for _, takes := range []time.Duration{quickRestart, slowRestart} {
			for _, waits := range []bool{true, false} {
				t.Run(fmt.Sprintf("%s,takes=%v,waits=%t", site.name, takes, waits), func(t *testing.T) {
					servertest.Sampled(t)
					synctest.Test(t, func(t *testing.T) { site.play(t, takes, waits) })
				})
			}
		}
	}
}

func (s feedbackSite) play(t *testing.T, takes time.Duration, waits bool) {
	boot := func(kernel *hosttest.LANKernel, priority int) *eventRig {
		return bootOn(t, kernel, fmt.Sprintf(feedbackPrelude, takes, waits, priority)+s.policy)
	}
	firstKernel, secondKernel := hosttest.NewLAN()
	first := boot(firstKernel, 101)
	defer first.stop()
	directors := []*eventRig{first}
	if s.isPair {
		second := boot(secondKernel, 100)
		defer second.stop()
		directors = append(directors, second)
	}

	advance(time.Minute)
	first.eval(`store.set("outage", true, { ttl = "10s" })`)
	advance(s.settles)
	for _, r := range directors {
		if len(r.news()) == 0 {
			t.Errorf("no handler has acted:\n%s", &r.logged)
		}
	}

	advance(s.watch)
	wantLoop := s.loopsIfSlow && takes == slowRestart
	for _, r := range directors {
		late := len(r.news())
		loops := late > 0
		if loops != wantLoop {
			t.Errorf("got %d late actions, want a loop: %t\n%s", late, wantLoop, &r.logged)
		}
	}
}
