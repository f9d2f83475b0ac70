package compat

import (
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

// replicatedSite has two databases, whose roles are in the store.
const replicatedSite = `
db = virtual_server "10.0.0.1:5432" {
  policy = policy.primary {},
  check = check.lua { every = "1s", function(server)
    local role = store.get(server.name, server.name == "old" and "primary" or "standby")
    if role == "standby" then return "standby" end
    return role == "primary"
  end },
  real_server "192.168.0.1:5432" { name = "old" },
  real_server "192.168.0.2:5432" { name = "new" },
}
`

// Since 0.18.0, the state says which former primary has missed writes.
func TestAFormerPrimaryStaysStale(t *testing.T) {
	eachRelease(t, "former-primary", func(t *testing.T, release string) {
		dir := filepath.Join(release, "former-primary")
		if *recording {
			synctest.Test(t, func(t *testing.T) { recordFormerPrimary(t, dir) })
		}

		synctest.Test(t, func(t *testing.T) {
			time.Sleep(10 * time.Minute)
			d := startInVirtualTime(t, dir, copiedState(t, dir))
			defer d.stop()

			d.eval(`assert(db:find("old").state == "up", "the former primary does not claim the role")`)
			d.eval(`assert(#db.members == 0, "the former primary gets the writes")`)
		})
	})
}

// recordFormerPrimary records the state directory of a daemon after a promotion, a split brain, and a failure of the
// successor.
func recordFormerPrimary(t *testing.T, dir string) {
	folder := t.TempDir()
	write(t, filepath.Join(dir, "site.lua"), replicatedSite)

	d := startInVirtualTime(t, dir, folder)
	for _, step := range []string{`"old", "dead"`, `"new", "primary"`, `"old", "primary"`, `"new", "dead"`} {
		d.eval("store.set(" + step + ")")
		time.Sleep(time.Minute)
	}
	d.stop()

	recordState(t, folder, dir)
}
