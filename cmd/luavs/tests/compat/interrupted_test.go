package compat

import (
	"net/netip"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"luavs/ipvs"
)

// interruptedSite has a quorum that two servers can keep but not gain, and a job that waits for its drain.
const interruptedSite = `
web = virtual_server "10.0.0.1:80" {
  policy = policy.standard { quorum = 2, hysteresis = 1 },
  real_server "192.168.0.1:80", real_server "192.168.0.2:80",
  real_server "192.168.0.3:80" { check = check.lua { function() return not store.get "is broken" end } },
}
app = virtual_server "10.0.0.2:80" {
  drain = "1h",
  real_server "192.168.0.4:80" { name = "awaited" }, real_server "192.168.0.5:80" { name = "worked-on" },
  real_server "192.168.0.6:80",
}
cron("CRON_TZ=UTC 2 0 * * *", { name = "backup" }, function()
  app:find("worked-on"):drain { wait = true }
  app:find("awaited"):drain { wait = true }
end)
`

// Since 0.16.0, the state tells which servers made a quorum, and whether a run was still waiting for its drain. After a
// power loss, the quorum continues, and only the server on which no work has begun returns.
func TestQuorumsAndWaitingDrainsAreUsed(t *testing.T) {
	eachRelease(t, "interrupted", func(t *testing.T, release string) {
		dir := filepath.Join(release, "interrupted")
		if *recording {
			synctest.Test(t, func(t *testing.T) { recordInterrupted(t, dir) })
		}

		synctest.Test(t, func(t *testing.T) {
			time.Sleep(5 * time.Minute)
			d := startInVirtualTime(t, dir, copiedState(t, dir))
			defer d.stop()

			d.eval(`assert(web.has_quorum and #web:up() == 2, "two servers have not kept the quorum")`)
			d.eval(`assert(app:find("awaited").state == "up", "the drain of a lost wait has stayed")`)
			d.eval(`assert(app:find("worked-on").drained, "the drain of interrupted work has ended")`)
		})
	})
}

// recordInterrupted copies the state directory while the daemon runs, because a clean stop would end the wait.
func recordInterrupted(t *testing.T, dir string) {
	folder := t.TempDir()
	write(t, filepath.Join(dir, "site.lua"), interruptedSite)
	d := startInVirtualTime(t, dir, folder)
	defer d.stop()

	app, err := ipvs.ParseServiceKey("tcp 10.0.0.2:80")
	if err != nil {
		t.Fatal(err)
	}
	err = d.kernel.SetConnections(app, netip.MustParseAddrPort("192.168.0.4:80"), 1, 0)
	if err != nil {
		t.Fatal(err)
	}
	d.eval(`store.set("is broken", true)`)
	time.Sleep(3 * time.Minute)
	d.eval(`assert(app:find("awaited").state == "draining", "the job is not waiting")`)

	synctest.Wait()
	recordState(t, folder, dir)
}
