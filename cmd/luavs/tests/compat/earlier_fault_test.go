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

// earlierFaultSite is a policy with two servers. Its arguments are the ports of their health pages.
const earlierFaultSite = `
virtual_server "10.0.0.1:80" {
  name = "web", fail_open = true, observe = { probe = false },
  real_server "127.0.0.1:81" { name = "early", check = check.http { every = "1s", timeout = "30s", port = %d } },
  real_server "127.0.0.1:82" { name = "late", check = check.http { every = "1s", timeout = "30s", port = %d } },
}
`

// Since 0.10.0, the state says that a server has failed while another had its clients. Only that keeps the clients away
// from it if both fail after a restart.
func TestAnEarlierFaultIsUsed(t *testing.T) {
	eachRelease(t, "earlier-fault", func(t *testing.T, release string) {
		dir := filepath.Join(release, "earlier-fault")
		broken := healthPage(t, http.StatusNotFound)
		if *recording {
			// The record can only be tested later, because a fault has to last for a minute to count as an earlier one.
			recordEarlierFault(t, dir, broken)
			return
		}

		d := startEarlierFaultSite(t, copiedState(t, dir), broken, broken)

		d.untilPrints("failing open")
		d.untilOnlyTheLateServerServes()
	})
}

// recordEarlierFault records the state directory of a daemon whose server "early" fails alone.
func recordEarlierFault(t *testing.T, dir string, broken uint16) {
	folder := t.TempDir()

	d := startEarlierFaultSite(t, folder, broken, healthPage(t, http.StatusOK))
	d.untilPrints(`early \S+ +down`)
	d.untilOnlyTheLateServerServes()
	d.stop()

	recordState(t, folder, dir)
}

// healthPage starts a web server that always responds with one status, and returns its port.
func healthPage(t *testing.T, status int) uint16 {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
	t.Cleanup(server.Close)
	return netip.MustParseAddrPort(server.Listener.Addr().String()).Port()
}

func startEarlierFaultSite(t *testing.T, folder string, early, late uint16) *runningDaemon {
	policies := t.TempDir()
	write(t, filepath.Join(policies, "site.lua"), fmt.Sprintf(earlierFaultSite, early, late))
	return start(t, policies, folder)
}

func (d *runningDaemon) untilOnlyTheLateServerServes() {
	d.t.Helper()
	servertest.Await(d.t, func() error {
		servers := d.servers()
		early, late := servers["127.0.0.1:81"], servers["127.0.0.1:82"]
		return servertest.Want(!early.Serving && late.Serving, "want only the late server in rotation, got %+v", servers)
	})
}
