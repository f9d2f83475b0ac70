package e2e

import (
	"testing"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/engine/control/request"
	"luavs/internal/testkit/servertest"
)

func TestJobsInABrowser(t *testing.T) {
	servertest.Installed(t, "chromium")
	policy := writeTemp(t, reportedShop+`cron("0 0 29 2 *", { name = "`+markup+`" }, function() error("`+markup+`", 0) end)
on("start", function() sleep "1h" end)
window { name = "leap", cron = "0 0 29 2 *", duration = "1s" }`)
	daemon, _, _ := startProxy(t, policy, 3, "--dashboard", servertest.Port(t).String())
	key, err := daemon.Keys(t.Context(), api.KeyRequest{New: &api.Key{Name: "maria", Until: time.Now().Add(time.Hour)}})
	if err != nil {
		t.Fatal(err)
	}
	b := newBrowser(t)
	b.call("Page.navigate", object{"url": key.URL})
	b.shows("side", "no result yet · next run at")
	b.shows("jobs", "waiting at policy.lua:")
	b.shows("jobs", "next start at")
	if _, err := daemon.RunJob(t.Context(), request.Job{Name: markup}); err != nil {
		t.Fatal(err)
	}
	b.shows("jobs", "failed")
	b.shows("jobs", markup+" · next run at")
	b.enter("[data-details=history]", "")
	b.shows("side", "job "+markup+" started manually")
	if _, err := daemon.Pause(t.Context(), request.Pause{Names: []string{markup}, For: "24h"}); err != nil {
		t.Fatal(err)
	}
	b.shows("verdict", "job "+markup+" is paused for another")
	b.shows("jobs", markup+" · paused")
	b.showsNoGreen("#jobs")
	b.fitsAPhone()
	b.screenshot("jobs-phone")
}
