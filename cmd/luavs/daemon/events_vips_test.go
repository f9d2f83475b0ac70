package daemon

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

// workerPolicy has a handler in its vrrp and one for the whole file, each of which takes some time.
const workerPolicy = `
if grace then limits { reload_grace = grace } end
local function handler(scope)
  return function(ev)
    local state = ev.vip.state
    sleep(takes)
    tell(scope, ev.kind, state)
  end
end
if anycast then
  announce "10.0.0.1" { on = { backup = handler "own" } }
elseif not deleted then
  local addresses = not bare and { "10.0.0.1" } or nil
  vrrp(renamed or "web") { interface = "eth0", id = new_id or 5, addresses = addresses, on = { backup = handler "own" } }
end
virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
on({ "master", "backup" }, handler "file")
if handles_stop then on("stop", function() tell "stop" end) end
`

// The handlers of the event backup run when a master gives up its VIPs, and only then.
func TestEventsOfAMasterThatLeaves(t *testing.T) {
	servertest.Slow(t)
	const quick, slow, tooSlow = `takes = "300ms" `, `takes, grace = "5s", "20s" `, `takes, grace = "25s", "20s" `
	// A lone director gives up only an announced address at a stop, and only if it flushes its table.
	const anycast = "anycast = true "
	const bare = "bare = true "
	edit := func(assignments ...string) func(*eventRig) {
		return func(r *eventRig) {
			for _, text := range assignments {
				r.write(sitePolicy, text+workerPolicy)
				r.reload()
				advance(time.Second)
			}
		}
	}
	replaceFile := func(policy string) func(*eventRig) {
		return func(r *eventRig) {
			must(r.T, os.Remove(filepath.Join(r.policyDir, sitePolicy)))
			r.write("other.lua", policy)
			r.reload()
		}
	}
	rejectedDeletion := func(r *eventRig) {
		r.write(sitePolicy, quick+"deleted = true"+workerPolicy+`error "typo"`)
		if r.admin.Reload(r.Context()) == nil {
			r.Error("the edit was not rejected")
		}
	}
	stop := func(r *eventRig) { r.stop() }
	stopDuringWork := func(r *eventRig) {
		r.write(sitePolicy, anycast+slow+workerPolicy+`every("1s", { timeout = "1m" }, function() sleep "15s" end)`)
		r.reload()
		advance(2 * time.Second)
		r.stop()
	}
	both := []string{"own backup backup", "file backup backup"}
	// A new vrrp begins as a backup, and is the master before the second slow handler runs.
	oneElection := []string{"own backup backup", "file backup master", "file master master"}

	for name, tt := range map[string]struct {
		settings string
		leave    func(*eventRig)
		want     []string
	}{
		"stop":                     {anycast + slow, stop, both},
		"stop by default":          {anycast + `takes = "20s" `, stop, both},
		"stop beyond a minute":     {anycast + `takes = "35s" `, stop, both[:1]},
		"stop without grace":       {anycast + `takes, grace = "300ms", 0 `, stop, nil},
		"stop beyond the grace":    {anycast + tooSlow, stop, nil},
		"stop with part of it":     {anycast + slow, stopDuringWork, both[:1]},
		"stop without a successor": {slow, stop, nil},
		"stop with a stop handler": {slow + "handles_stop = true", stop, []string{"stop"}},
		"no address, deleted":      {bare + slow, edit(slow + "deleted = true"), both},
		"no address, replaced":     {bare + slow, edit(bare + slow + `renamed, new_id = "www", 6`), oneElection},
		"deleted":                  {slow, edit(slow + "deleted = true"), both},
		"deleted without grace":    {quick, edit(quick + "deleted = true"), both},
		"deleted with its file":    {quick, replaceFile(quick + "deleted = true" + workerPolicy), both},
		"renamed and then deleted": {quick, edit(quick+`renamed = "www"`, quick+"deleted = true"), both},
		"renamed":                  {quick, edit(quick + `renamed = "www"`), nil},
		"deleted but rejected":     {quick, rejectedDeletion, nil},
		"renamed and moved":        {quick, replaceFile(quick + `renamed = "www"` + workerPolicy), nil},
		"renamed with another id":  {slow, edit(slow + `renamed, new_id = "www", 6`), oneElection},
		"reloaded":                 {quick, edit(quick), nil},
		"moved to another file":    {quick, replaceFile(quick + workerPolicy), nil},
	} {
		withEventRig(t, name, tt.settings+workerPolicy, func(r *eventRig) {
			r.flushes = true
			r.restart()
			advance(2 * time.Minute)
			r.news()

			tt.leave(r)
			advance(time.Minute)

			r.expectNews(tt.want...)
		})
	}
}

func TestByDefaultAStopWaitsForAJobUnlessItHasWithdrawnARoute(t *testing.T) {
	const policy = `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
		every("1s", function() if store.get "work" then sleep "20s" tell "finished" end end)`
	const withdrawn = `announce "10.0.0.1" {} `
	for name, tt := range map[string]struct{ settings, want string }{
		"no VIP":            {``, "finished"},
		"a VIP that stays":  {`vrrp "web" { interface = "eth0", id = 5 } `, "finished"},
		"a withdrawn VIP":   {withdrawn, ""},
		"with reload_grace": {withdrawn + `limits { reload_grace = "1m" } `, "finished"},
	} {
		withEventRig(t, name, tt.settings+policy, func(r *eventRig) {
			r.flushes = strings.Contains(tt.settings, withdrawn)
			r.restart()
			advance(time.Minute)
			r.eval(`store.set("work", true)`)
			advance(2 * time.Second)

			r.stop()

			r.expectNews(strings.Fields(tt.want)...)
		})
	}
}

// The backup handler of a director that has given up its VIP a moment ago still has to stop the master's work. One that
// has been running for long is the work of a backup, and must not keep a restarting director away.
func TestByDefaultAStopWaitsOnlyForARecentBackupHandler(t *testing.T) {
	const policy = `announce "10.0.0.1" { fit = function() return not store.get "outage" end }
		virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
		on("backup", function() if store.get "outage" then sleep(takes) tell "finished" end end)`
	for name, tt := range map[string]struct {
		takes     string
		stopAfter time.Duration
		want      string
	}{
		"recent": {"30s", 10 * time.Second, "finished"},
		"old":    {"150s", 2 * time.Minute, ""},
	} {
		withEventRig(t, name, `local takes = "`+tt.takes+`" `+policy, func(r *eventRig) {
			advance(time.Minute)
			r.eval(`store.set("outage", true)`)
			advance(tt.stopAfter)

			r.stop()

			r.expectNews(strings.Fields(tt.want)...)
		})
	}
}

// twoVIPs follows assignments to its variables. The event stops_at stops a worker, which the event master starts.
const twoVIPs = `
if grace then limits { reload_grace = grace } end
local function fit() return not store.get "outage" end
if anycast then
  announce "10.0.0.1" { fit = fit }
else
  vrrp(renamed or "web") { interface = "eth0", id = 5, fit = fit }
end
if not deleted then vrrp "old" { interface = "eth0", id = 6 } end
virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
on("master", function(ev) tell("start", ev.vip.name) end)
if stops_at then on(stops_at, function(ev) sleep(takes or "1ms") tell("stop", ev.vip.name) end) end
`

// If a handler has seen backup or unfit, but the director still is master, the event master follows when that is over.
func TestEventsOfAMasterThatStays(t *testing.T) {
	servertest.Slow(t)
	const (
		variables = "local grace, anycast, renamed, deleted, stops_at, takes "
		backup    = `stops_at = "backup" `
		unfit     = `stops_at = "unfit" `
		both      = `stops_at = { "backup", "unfit" } `
		slow      = `takes, grace = "9s", "20s" `
		deleted   = "deleted = true "
		renamed   = `renamed = "www" `
	)
	for name, tt := range map[string]struct{ settings, steps, want string }{
		"the other is deleted":          {backup, deleted, "stop old, start web"},
		"and this one is renamed":       {backup, deleted + renamed, "stop old, start www"},
		"and was renamed before":        {backup, renamed + ";" + deleted, "stop old, start www"},
		"and the file is renamed":       {backup, "move;" + deleted, "stop old, start web"},
		"with a slow handler":           {backup + slow, deleted, "stop old, start web"},
		"which outlasts a rename":       {backup + slow, deleted + ";" + renamed, "stop old, start www"},
		"which a later edit cancels":    {backup + slow, deleted + ";grace = nil", "start web"},
		"which the same edit cancels":   {backup + `takes = "9s" `, deleted, "start web"},
		"without a handler of backup":   {unfit, deleted, ""},
		"only a rename":                 {both, renamed, ""},
		"an outage":                     {unfit, "fail;recover", "stop web, start web"},
		"two outages":                   {unfit, "fail;recover;fail;recover", "stop web, start web, stop web, start web"},
		"an outage with a slow handler": {unfit + slow, "fail;recover", "stop web, start web"},
		"an outage with a rename":       {unfit, "fail;" + renamed + ";recover", "stop web, start www"},
		"an outage with a deletion":     {both, "fail;" + deleted + ";recover", "stop web, stop old, start web"},
		"a lasting one with a deletion": {both, "fail;" + deleted, "stop web, stop old"},
		"without a handler of unfit":    {backup, "fail;recover", ""},
		"an address that comes back":    {unfit + "anycast = true ", "fail;recover", "stop 10.0.0.1/32, start 10.0.0.1/32"},
		"an address that is withdrawn":  {backup + "anycast = true ", "fail;" + deleted, "stop 10.0.0.1/32, stop old"},
	} {
		file, settings := sitePolicy, variables+tt.settings
		withEventRig(t, name, settings+twoVIPs, func(r *eventRig) {
			advance(20 * time.Second)
			r.news()

			for step := range strings.SplitSeq(tt.steps, ";") {
				switch step {
				case "fail":
					r.eval(`store.set("outage", true)`)
				case "recover":
					r.eval(`store.delete "outage"`)
				case "move":
					must(r.T, os.Remove(filepath.Join(r.policyDir, file)))
					file = "other.lua"
				default:
					settings += step
					r.write(file, settings+twoVIPs)
					r.reload()
				}
				advance(3 * time.Second)
			}
			advance(30 * time.Second)

			if got := strings.Join(r.news(), ", "); got != tt.want {
				r.Errorf("got %q, want %q\n%s", got, tt.want, &r.logged)
			}
		})
	}
}

// The work that a master handler has begun is reported as lost, unless the handler runs again.
func TestEventsOfAMasterWhoseWorkEnds(t *testing.T) {
	servertest.Slow(t)
	const (
		site = `vrrp "web" { interface = "eth0", id = 5 }
		virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
		on("problem", function(ev) if ev.name == "function-failed" then tell(ev.reason:match "vip.state" or ev.reason) end end)
		local function slow() sleep "1h" end
		local function job() tell "ran" every("1m", slow) end `
		grace        = `limits { reload_grace = "20s" } `
		lost, repeat = "vip.state", "ran"
	)
	for name, tt := range map[string]struct{ code, afterEdit string }{
		"a job":                    {`on("master", job)`, lost},
		"a job, with grace":        {grace + `on("master", job)`, lost},
		"a task":                   {`on("master", function() tell "ran" spawn(slow) end)`, lost},
		"a timer beyond the grace": {grace + `on("master", function() tell "ran" after("1h", slow) end)`, lost},
		"a timer within it":        {grace + `on("master", function() tell "ran" after("15s", print) end)`, ""},
		"an unfinished handler":    {`on("master", function() job() slow() end)`, repeat},
		"a handler of reload too":  {`on({ "master", "reload" }, job)`, repeat},
		"another one of reload":    {`on("master", job) on("reload", function() job() end)`, repeat},
	} {
		withEventRig(t, name+",edit", site+tt.code, func(r *eventRig) {
			r.expectNews("ran")
			r.write(sitePolicy, site+tt.code+" -- edited")
			r.reload()
			advance(time.Minute)
			r.expectNews(strings.Fields(tt.afterEdit)...)
		})
		withEventRig(t, name+",restart", site+tt.code, func(r *eventRig) {
			r.expectNews("ran")
			r.restart()
			advance(time.Minute)
			r.expectNews(repeat)
		})
	}
}

// The repeat for a master that stays must not start a second copy of work, which the policy could no longer cancel.
func TestEventsStartNoSecondCopyOfAMastersWork(t *testing.T) {
	servertest.Slow(t)
	const site = `vrrp "web" { interface = "eth0", id = 5, fit = function() return not store.get "outage" end }
	virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
	local job
	local function slow() sleep "1h" end
	local function start() tell "start" job = every("1h", slow) end
	local function stop() job:cancel() job = nil end
	on("unfit", print) `
	for name, tt := range map[string]struct{ code, want string }{
		"a job":                   {`on("master", start)`, ""},
		"a task":                  {`on("master", function() tell "start" spawn(slow) end)`, ""},
		"a chain of timers":       {`local function f() after("2s", f) end on("master", function() tell "start" f() end)`, ""},
		"a job of set-up code":    {`on({ "start", "master" }, function(ev) if ev.kind == "start" or store.get "seen" then start() end end)`, ""},
		"a short task of fit":     {`on("master", function() tell "start" end) on("fit", function() spawn(function() sleep "1s" end) end)`, "start"},
		"a finished task":         {`on("master", function() tell "start" spawn(print) end)`, "start"},
		"a cancelled job":         {`on("master", function() if not job then start() end end) on("unfit", stop)`, "start"},
		"a job that fit restarts": {`on("master", start) on("unfit", stop) on("fit", function() start() end)`, "start"},
		"another handler":         {`on("master", start) on("master", function() tell "other" end)`, "other"},
		"a task of unfit":         {`on({ "master", "unfit" }, function(ev) if ev.kind == "unfit" then spawn(slow) else tell "start" end end)`, "start"},
		"a job of a job": {`on("master", function()
			  tell "start"
			  job = every("2s", function() job:cancel() job = every("1h", slow) end)
			end)`, ""},
		"a job for another VIP": {`vrrp "b" { interface = "eth0", id = 6 }
			on("master", function(ev) if ev.vip.name == "b" then start() else tell "web" end end)`, "web"},
	} {
		withEventRig(t, name, site+tt.code, func(r *eventRig) {
			advance(20 * time.Second)
			r.news()

			r.eval(`store.set("outage", true) store.set("seen", true)`)
			advance(3 * time.Second)
			r.eval(`store.delete "outage"`)
			advance(10 * time.Second)

			r.expectNews(strings.Fields(tt.want)...)
		})
	}
}

func TestEventsPostponeARepeatedMasterUntilItsWorkEnds(t *testing.T) {
	servertest.Slow(t)
	const site = `vrrp "web" { interface = "eth0", id = 5, fit = function() return not store.get "outage" end }
	virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
	local timer
	on("master", function() tell "other" end)
	on("master", function() tell "start" if timer and store.get "slow" then sleep "1h" end timer = timer or after("40s", print) end)
	on({ "unfit", "backup", "stop" }, function() if store.get "cancel" then timer:cancel() sleep "1s" end end) `
	fail := func(r *eventRig) { r.eval(`store.set("outage", true)`) }
	failBriefly := func(r *eventRig) {
		fail(r)
		advance(3 * time.Second)
		r.eval(`store.delete "outage"`)
		advance(3 * time.Second)
	}
	edit := func(r *eventRig) {
		r.write(sitePolicy, site+"edited = true")
		r.reload()
	}
	deleteVIP := func(r *eventRig) {
		_, rest, _ := strings.Cut(site, "\n")
		r.write(sitePolicy, rest)
		r.reload()
	}
	interrupt := func(r *eventRig) {
		r.eval(`store.set("slow", true)`)
		advance(20 * time.Second)
		r.expectNews("start")
		edit(r)
	}
	for name, tt := range map[string]struct {
		then func(*eventRig)
		want string
	}{
		"unfit ends the work":      {func(r *eventRig) { r.eval(`store.set("cancel", true)`); fail(r) }, ""},
		"the work ends":            {func(*eventRig) {}, "start"},
		"a second outage":          {failBriefly, "other start"},
		"a lasting outage":         {fail, ""},
		"a reload":                 {edit, ""},
		"a deleted VIP":            {deleteVIP, ""},
		"stop ends the work":       {func(r *eventRig) { r.eval(`store.set("cancel", true)`); r.restart() }, "other start"},
		"a reload during the call": {interrupt, "other start"},
	} {
		withEventRig(t, name, site, func(r *eventRig) {
			advance(20 * time.Second)
			r.news()
			failBriefly(r)
			r.expectNews("other")

			tt.then(r)
			advance(30 * time.Second)

			r.expectNews(strings.Fields(tt.want)...)
		})
	}
}

func TestEventsStartNoSecondCopyOfWorkThatAReloadHasRestarted(t *testing.T) {
	servertest.Slow(t)
	const site = `vip = vrrp "web" { interface = "eth0", id = 5, fit = function() return not store.get "outage" end }
	virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
	local function start() tell "start" every("1h", print) end
	on("master", start)
	on("unfit", print) `
	for name, tt := range map[string]struct{ code, want string }{
		"a handler of reload": {`on("reload", function() if vip.state == "master" then start() end end)`, ""},
		"only shipped Lua":    {`on("down", remedy { print })`, "start"},
	} {
		withEventRig(t, name, site+tt.code, func(r *eventRig) {
			advance(20 * time.Second)
			r.write(sitePolicy, site+tt.code+" -- edited")
			r.reload()
			advance(5 * time.Second)
			r.news()

			r.eval(`store.set("outage", true)`)
			advance(3 * time.Second)
			r.eval(`store.delete "outage"`)
			advance(10 * time.Second)

			r.expectNews(strings.Fields(tt.want)...)
		})
	}
}
