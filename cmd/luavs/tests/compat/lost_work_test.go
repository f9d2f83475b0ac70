package compat

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model/problem"
)

// lostWorkSite has a window whose job a reload ends, and a remedy whose second attempt for a VIP has to wait.
const lostWorkSite = `
is_eligible, repaired = false, "nothing"
virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
vrrp "web" { interface = "eth0", id = 5, fit = function() return is_eligible end }
window { name = "night", cron = "CRON_TZ=UTC 0 0 * * *", duration = "1h", enter = function() every("1m", print) end }
on("unfit", remedy {
  name = "restart", backoff = "10m", settle = "1h",
  function(ev) repaired = ev.vip.name .. " in attempt " .. ev.attempt end,
})
`

// fillStore sets ever smaller values, until the store has room for none.
const fillStore = `
for _, size in ipairs { 60000, 1000, 1 } do
  while store.set("value " .. #store.keys(), ("x"):rep(size)) do sleep(0) end
end`

// Since 0.13.0, the state has the records of LuaVS in addition to a full store, the VIP in the event of a remedy, and
// the warnings of work that a handler has begun and a reload has ended. These last an hour, so time is virtual.
func TestLostWorkAndTheRecordsOfAFullStoreAreUsed(t *testing.T) {
	eachRelease(t, "lost-work", func(t *testing.T, release string) {
		dir := filepath.Join(release, "lost-work")
		if *recording {
			synctest.Test(t, func(t *testing.T) { recordLostWork(t, dir) })
		}

		synctest.Test(t, func(t *testing.T) {
			time.Sleep(5 * time.Minute)
			d := startInVirtualTime(t, dir, copiedState(t, dir))
			defer d.stop()
			time.Sleep(10 * time.Minute)

			d.eval(`assert(repaired == "web in attempt 2", "the remedy has repaired " .. repaired)`)
			d.eval(`assert(#store.get "value 0" == 60000, "a value has changed")`)
			d.eval(`assert(not store.set("one more value", 1), "the store has lost values")`)

			current, err := d.admin.Stream(t.Context())
			if err != nil || !slices.ContainsFunc(current.Open, isLostWork) {
				t.Errorf("got the problems %+v and the error %v, want a warning of the window's job", current.Open, err)
			}
		})
	})
}

func isLostWork(p problem.Problem) bool {
	return p.Name == problem.FunctionFailed && strings.Contains(p.Evidence, "top-level job")
}

func recordLostWork(t *testing.T, dir string) {
	folder, policy := t.TempDir(), filepath.Join(dir, "site.lua")
	write(t, policy, lostWorkSite+"-- before the edit")
	d := startInVirtualTime(t, dir, folder)
	defer d.stop()

	write(t, policy, lostWorkSite)
	err := d.admin.Reload(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	d.eval(fillStore)
	d.eval(`is_eligible = true`)
	time.Sleep(time.Minute)
	d.eval(`is_eligible = false`)
	time.Sleep(time.Minute)
	d.stop()

	recordState(t, folder, dir)
}
