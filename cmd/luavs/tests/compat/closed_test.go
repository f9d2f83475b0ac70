package compat

import (
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model/problem"
)

// closedSite has a virtual server for an operator to close, one that the policy closes, and a handler that fails.
const closedSite = `
shop = virtual_server "10.0.0.1:80" { name = "shop", real_server "192.168.0.1:80" }
blog = virtual_server "10.0.0.2:80" { name = "blog", real_server "192.168.0.2:80" }
wiki = virtual_server "10.0.0.3:80" { name = "wiki", real_server "192.168.0.3:80" }
on("drained", function() error "the inventory is offline" end)
cron("CRON_TZ=UTC 2 0 * * *", { name = "migration" }, function()
  blog:close { why = "migration" }
  wiki:servers()[1]:drain()
end)
`

// Since 0.17.0, the state has the closures of virtual servers, and the last errors of handlers.
func TestClosuresAndErrorsOfHandlersAreUsed(t *testing.T) {
	eachRelease(t, "closed", func(t *testing.T, release string) {
		dir := filepath.Join(release, "closed")
		if *recording {
			synctest.Test(t, func(t *testing.T) { recordClosures(t, dir) })
		}

		synctest.Test(t, func(t *testing.T) {
			time.Sleep(5 * time.Minute)
			d := startInVirtualTime(t, dir, copiedState(t, dir))
			defer d.stop()

			d.eval(`assert(shop.closed and blog.closed and not wiki.closed, "the closures have changed")`)
			d.expectFailedFunction("the inventory is offline")

			time.Sleep(10 * time.Minute)
			d.eval(`assert(not shop.closed, "the operator's closure has outlasted its duration")`)
			d.eval(`blog:reopen() sleep "1s" assert(not blog.closed, "the policy cannot end its own closure")`)
		})
	})
}

// recordClosures records the state directory of a daemon after its job has run.
func recordClosures(t *testing.T, dir string) {
	folder := t.TempDir()
	write(t, filepath.Join(dir, "site.lua"), closedSite)

	d := startInVirtualTime(t, dir, folder)
	_, err := d.admin.Command(t.Context(), request.Command{Do: request.DoClose, Service: "shop", For: "10m", Why: "stocktaking"}.From(""))
	time.Sleep(3 * time.Minute)
	d.stop()
	if err != nil {
		t.Fatal(err)
	}

	recordState(t, folder, dir)
}

// expectFailedFunction fails unless the daemon reports a function that has failed with a text.
func (d *virtualDaemon) expectFailedFunction(text string) {
	d.t.Helper()
	current, err := d.admin.Stream(d.t.Context())
	if err != nil {
		d.t.Fatal(err)
	}

	for _, p := range current.Open {
		if p.Name == problem.FunctionFailed && strings.Contains(p.Evidence, text) {
			return
		}
	}
	d.t.Errorf("got the problems %+v, want a function that has failed with %q", current.Open, text)
}
