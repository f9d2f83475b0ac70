package daemon

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"luavs/checks/servertest"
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
		"stop without grace":       {anycast + quick, stop, nil},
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
