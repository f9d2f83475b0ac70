package e2e

import (
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/engine/control/request"
	"luavs/internal/testkit/servertest"
)

// screenshot saves the page in the directory that LUAVS_TEST_SCREENSHOTS names, if it is set.
func (b *browser) screenshot(name string) {
	dir := os.Getenv("LUAVS_TEST_SCREENSHOTS")
	if dir == "" {
		return
	}
	// The browser draws rows only once they have been on the screen for a frame.
	b.eval(`document.querySelectorAll(".service").forEach((row) => row.style.contentVisibility = "visible")`)
	image, err := base64.StdEncoding.DecodeString(b.call("Page.captureScreenshot", object{"captureBeyondViewport": true})["data"].(string))
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, name+".png"), image, 0o644)
	}
	if err != nil {
		b.t.Error(err)
	}
}

func TestDashboardListsProblemsAndSortsServers(t *testing.T) {
	servertest.Installed(t, "chromium")
	policy := writeTemp(t, `virtual_server "127.77.0.2:7023" { name = "shop", fail_open = true, check = check.ttl { ttl = "14d", initial = "up" },
		real_server "127.77.1.1:80" { name = "web10", weight = 3 }, real_server "127.77.1.2:80" { name = "web9", weight = 5 },
		real_server "127.77.1.3:80" { name = "web2" }, real_server "127.77.1.4:80" { name = "web1" } }
	virtual_server "127.77.0.2:7024" { name = "site-109", real_server "127.77.1.1:81" }
	virtual_server "127.77.0.2:7025" { name = "site-9", real_server "127.77.1.1:82" }
	local rest = { name = "site-200" } -- makes the site too large to show every server
	for i = 1, 25 do rest[i] = real_server("127.77.2." .. i .. ":80") end
	virtual_server "127.77.0.2:7026" (rest)
	every("1s", { name = "backup" }, function() error("the disk is full", 0) end)`)
	daemon, _, _ := startProxy(t, policy, 4, "--dashboard", servertest.Port(t).String())
	reportHealth(t, daemon, "pass", "", "web10", "web1")
	reportHealth(t, daemon, "degraded", "the queue is long", "web9")
	reportHealth(t, daemon, "fail", "status 503", "web2")
	if _, err := daemon.Command(t.Context(), request.Command{Do: request.DoDrain, Server: "web1", Why: "new kernel"}); err != nil {
		t.Fatal(err)
	}
	key, err := daemon.Keys(t.Context(), api.KeyRequest{New: &api.Key{Name: "maria", Until: time.Now().Add(time.Hour)}})
	if err != nil {
		t.Fatal(err)
	}
	b := newBrowser(t)
	b.call("Page.navigate", object{"url": key.URL})
	b.shows("problems", "the disk is full")
	b.shows("problems", "job-failed for")
	b.shows("services", "degraded: the queue is long (web9)")
	b.shows("services", "1 server down for")
	b.shows("totals", "2of 31 servers up27unchecked")
	b.shows("services", "1 server drained for")
	b.showsTexts(".service .name b", "shop site-9 site-109 site-200")
	b.until(`/failed at [\d -]*\d\d:\d\d, .*next run at /.test($("jobs").textContent)`)
	b.screenshot("overview")

	b.enter(`a.service[data-key$=":7023"]`, "")
	b.showsTexts("#servers tbody tr:first-child .state", "down degraded drained up")
	b.showsTexts("#servers [data-clients]", "no yes no yes")
	b.showsTexts(`#servers [data-key="127.77.1.3:80"] .reason`, "status 503")
	b.shows("side", "server-degraded")
	b.shows("side", "Proxy table")
	b.enter("#servers .discloser", "")
	b.shows("servers", "Rule check-failed applies until its checks pass.")
	b.shows("servers", "ttl 14d")
	for _, step := range [][2]string{
		{"Server", "web1 web2 web9 web10"}, {"Server", "web10 web9 web2 web1"}, {"Outages", "web2 web1 web9 web10"}, {"State", "web2 web9 web1 web10"},
	} {
		b.enter(fmt.Sprintf("[data-column=%q]", step[0]), "")
		b.showsTexts("#servers tbody b", step[1])
	}
	b.screenshot("servers")
	b.resize(360)
	b.until(`document.documentElement.scrollWidth <= 360`)
	b.screenshot("phone")

	b.eval(`location.hash = "service=tcp+127.77.0.2:7025"`)
	b.showsTexts("#servers tbody tr:first-child .state", "no checks")

	// In an outage, the cause comes before the warning about the job.
	b.showsTexts("#verdict h1 + p", "")
	reportHealth(t, daemon, "fail", "status 503", "web9", "web10")
	b.until(`document.querySelector("#verdict h1 + p")?.textContent.includes("status 503")`)
	b.screenshot("outage")
	if len(b.console) > 0 {
		t.Error(b.console)
	}
}
