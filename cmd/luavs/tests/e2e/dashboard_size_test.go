package e2e

import (
	"fmt"
	"testing"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/internal/testkit/servertest"
)

// largeSite has a virtual server with 120 real servers that have long names, and nine small ones.
const largeSite = `local shop = { name = "shop-frontend-production-eu-central-1a", check = check.ttl { ttl = "1h", initial = "up" } }
for i = 1, 120 do shop[i] = real_server("127.77.1." .. i .. ":80") { name = "shop-" .. i .. ".fra1.example.net" } end
virtual_server "127.77.0.2:7030" (shop)
for i = 1, 9 do virtual_server("127.77.0.2:703" .. i) { name = "site" .. i, real_server "127.77.2.1:80" } end`

func TestDashboardFitsALargeSite(t *testing.T) {
	servertest.Installed(t, "chromium")
	daemon, _, _ := startProxy(t, writeTemp(t, largeSite), 120, "--dashboard", servertest.Port(t).String())
	const reason = "status 503 from a server whose check explains at great length, and in more words than fit on a line, what is wrong"
	for n := 1; n <= 120; n++ {
		outcome, text := "pass", ""
		if n > 113 {
			outcome, text = "fail", reason
		}
		reportHealth(t, daemon, outcome, text, fmt.Sprintf("shop-%d.fra1.example.net", n))
	}
	key, err := daemon.Keys(t.Context(), api.KeyRequest{New: &api.Key{Name: "maria", Until: time.Now().Add(time.Hour)}})
	if err != nil {
		t.Fatal(err)
	}
	b := newBrowser(t)
	b.resize(1280)
	b.call("Page.navigate", object{"url": key.URL})
	b.shows("services", "113 of 120")
	b.eval(`window.box = (selector) => document.querySelector(selector).getBoundingClientRect()`)
	b.until(fmt.Sprintf(`document.body.innerText.split(%q).length === 2`, reason)) // The failure appears once.
	b.until(`Math.round(120 * box(".gauge .down").width / box(".gauge").width) === 7`)
	b.until(`box("#services").bottom <= innerHeight`)
	b.screenshot("large-overview")

	b.resize(390)
	b.eval(`window.isWhole = (selector) => [document.querySelector(selector)].every((e) => e.scrollWidth <= e.clientWidth && e.scrollHeight <= e.clientHeight)`)
	b.until(`innerWidth === 390 && isWhole(".service .name")`)
	b.until(`/^7 servers down for .*\(shop-114, shop-115, shop-116 and 4 more\)$/.test(document.querySelector(".story").textContent)`)
	b.screenshot("large-overview-phone")
	b.resize(1280)

	b.enter("a.service", "")
	b.until(`document.querySelectorAll("#servers tbody").length === 120`)
	b.until(`document.querySelector("#servers tbody b").textContent === "shop-114"`)
	b.until(`[...document.querySelectorAll("#servers tbody")].every((server) => server.offsetHeight <= 26)`)
	for _, width := range []int{1280, 800, 390} {
		b.resize(width)
		b.until(fmt.Sprintf(`innerWidth === %d && box("#servers").right <= box("#side").right && box("#side").right <= innerWidth`, width))
		b.until(`box("tbody .state").width > 0 && box("tbody b").right <= box("tbody .discloser").right + 1`)
		b.until(`isWhole(".bar .name")`)
		b.eval(`scrollTo(0, 2000)`)
		b.until(`scrollY === 2000 && box(".bar").top === 0`)
		b.until(`innerWidth === 390 || Math.abs(box("thead").top - box(".bar").bottom) < 1`) // A phone has no room for both.
		b.screenshot(fmt.Sprint("large-servers-", width))
	}

	b.enter(".bar a", "")
	b.resizeTo(390, 300)
	b.until(`(scrollTo(0, 250), scrollY === 250 && !query.service)`)
	b.eval(`document.querySelector(".service:last-child").click()`)
	b.until(`Boolean(query.service) && scrollY === 0`)
	b.eval(`history.back()`)
	b.until(`!query.service && scrollY === 250`)
	if len(b.console) > 0 {
		t.Error(b.console)
	}
}
