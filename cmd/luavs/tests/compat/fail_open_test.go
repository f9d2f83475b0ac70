package compat

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path/filepath"
	"testing"

	"luavs/internal/testkit/servertest"
)

// failingOpenSite is a policy that stores the subject of its last alert. Its argument is the port to check.
const failingOpenSite = `
virtual_server "10.0.0.1:80" {
  name = "web", fail_open = true,
  check = check.http { every = "1s", timeout = "1s", port = %d },
  real_server "127.0.0.1:80",
}
notify.call { min_severity = "critical", gather = "1s", function(message) store.set("alert", message.subject) end }
`

// Since 0.9.0, a saved problem and its alert say that a virtual server was failing open. Only that makes the pager ring
// a second time if the servers have died meanwhile.
func TestFailingOpenIsUsed(t *testing.T) {
	eachRelease(t, "failing-open", func(t *testing.T, release string) {
		dir := filepath.Join(release, "failing-open")
		if *recording {
			recordFailingOpen(t, dir)
		}
		closed := servertest.Port(t)

		d := startFailingOpenSite(t, copiedState(t, dir), closed.Port())

		d.untilAlert("has no server in rotation")
	})
}

// recordFailingOpen records the state directory of a daemon that has reported that it fails open.
func recordFailingOpen(t *testing.T, dir string) {
	broken := httptest.NewServer(http.NotFoundHandler())
	defer broken.Close()
	folder := t.TempDir()

	d := startFailingOpenSite(t, folder, netip.MustParseAddrPort(broken.Listener.Addr().String()).Port())
	d.untilAlert("failing open")
	d.stop()

	recordState(t, folder, dir)
}

func startFailingOpenSite(t *testing.T, folder string, port uint16) *runningDaemon {
	policies := t.TempDir()
	write(t, filepath.Join(policies, "site.lua"), fmt.Sprintf(failingOpenSite, port))
	return start(t, policies, folder)
}

// untilAlert waits until the subject of the last alert matches a pattern.
func (d *runningDaemon) untilAlert(pattern string) {
	d.t.Helper()
	servertest.Await(d.t, prints(pattern, "eval", "--listen", d.socket, `store.get "alert"`))
}
