package e2e

import (
	"encoding/binary"
	"fmt"
	"testing"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/engine/control/request"
	"luavs/internal/testkit/servertest"
)

// showsNoGreen waits until the elements of a selector exist, and nothing in them has the colour of what is well.
func (b *browser) showsNoGreen(selector string) {
	b.t.Helper()
	b.until(fmt.Sprintf(`{
		const probe = document.body.appendChild(el("i", "well")), green = getComputedStyle(probe).color;
		probe.remove();
		const all = [...document.querySelectorAll(%q)].flatMap((e) => [e, ...e.querySelectorAll("*")]);
		const styles = all.flatMap((e) => [getComputedStyle(e), getComputedStyle(e, "::before")]);
		return all.length > 0 && !styles.some((style) => style.color === green || style.backgroundColor === green);
	}`, selector))
}

func TestGreenIsOnlyForWhatIsWell(t *testing.T) {
	servertest.Installed(t, "chromium")
	policy := writeTemp(t, fmt.Sprintf(`virtual_server %q { name = "shop", policy = policy.standard { quorum = 3 },
		check = check.ttl { ttl = "1h", initial = "up" }, real_server "127.77.1.1:80" { name = "web1" },
		real_server "127.77.1.2:80" { name = "web2" }, real_server "127.77.1.3:80" { name = "web3" } }`, servertest.Port(t)))
	daemon, _, _ := startProxy(t, policy, 3, "--dashboard", servertest.Port(t).String())
	b := newBrowser(t)
	b.openDashboard(daemon, api.Key{Name: "maria"})
	reportHealth(t, daemon, "fail", "status 503", "web1", "web2", "web3")
	b.showsTexts(".state b", "down down down")
	mustOrder(t, daemon, request.Command{Do: request.DoForce, Server: "web1", For: "1h"})
	b.showsTexts(".state b", "forced down down")

	b.enter("[data-details=history]", "")
	b.shows("side", "does not reach quorum = 3")
	b.screenshot("history")
	b.showsNoGreen(".pool")
	b.until(`upText(frame.view.rows[0]) === "0 of 3, 1 forced"`)
	b.until(`[...document.querySelectorAll(".event:has(.up)")].every((event) => !event.textContent.includes("quorum = 3"))`)

	reportHealth(t, daemon, "pass", "", "web2")
	mustOrder(t, daemon, request.Command{Do: request.DoWeight, Server: "web2", Weight: new(0)})
	b.enter(".pool h2 a", "")
	b.showsTexts("#servers td.state", "down forced weight 0")
	b.showsNoGreen("#servers")
	b.screenshot("forced")

	// A search shows the row of a large site.
	b.call("Input.dispatchKeyEvent", object{"type": "keyDown", "key": "/"})
	b.fill("#find", " forced ")
	b.showsNoGreen(".service")

	if _, err := daemon.Keys(t.Context(), api.KeyRequest{Revoke: "maria"}); err != nil {
		t.Fatal(err)
	}
	b.shows("verdict", "needs an access key")
	b.showsNoGreen("#live")
}

func TestAllTimesAreInTheZoneOfTheDirector(t *testing.T) {
	const offset = 5*time.Hour + 30*time.Minute
	t.Log("the test runs in the zone", time.Now().Format("MST")) // This process must read its own zone first.
	t.Setenv("TZ", writeFixedZone(t, offset))
	daemon := startSmallSite(t)
	b := newBrowser(t)
	b.call("Emulation.setTimezoneOverride", object{"timezoneId": "America/New_York"})
	b.openDashboard(daemon, api.Key{Name: "maria"})
	mustOrder(t, daemon, request.Command{Do: request.DoClose, Service: "http", For: "2h"})

	b.enter(httpCard+"h2 a", "")
	b.enter("#servers .discloser", "")

	b.shows("live", " UTC+05:30")
	// The first sentence is the daemon's, and the second the page's.
	b.until(`/closed by \S+ until \S+ (\d\d:\d\d).*the closure ends at (\S+ )?\1/.test($("side").textContent)`)
}

// writeFixedZone returns the path of a file in the format of tzfile(5), so that the test needs no database of zones.
func writeFixedZone(t *testing.T, offset time.Duration) string {
	const reserved, name = 16, "IST\x00"
	data := append([]byte("TZif"), make([]byte, reserved)...)
	// The header counts two kinds of indicators, leap seconds, transitions, types and the bytes of names. A type follows.
	for _, n := range []int{0, 0, 0, 0, 1, len(name), int(offset.Seconds())} {
		data = binary.BigEndian.AppendUint32(data, uint32(n))
	}
	return writeTemp(t, string(data)+"\x00\x00"+name)
}

func TestSortedRowsHoldStillUnderThePointer(t *testing.T) {
	daemon := startSmallSite(t)
	b := newBrowser(t)
	b.openDashboard(daemon, api.Key{Name: "maria"})
	b.enter(httpCard+"h2 a", "")
	setWeight := func(server string, weight int) {
		mustOrder(t, daemon, request.Command{Do: request.DoWeight, Server: server, Service: "http", Weight: &weight})
	}
	setWeight("web2", 5)
	b.enter("[data-column=Weight]", "")
	b.showsTexts("#servers tbody b", "web2 web1 web3")

	// The page's clock stands still, so the pointer has always just moved.
	b.eval(`window.realNow = Date.now; window.stopped = Date.now(); Date.now = () => stopped`)
	b.pointAt("#servers tbody .commands")
	b.eval(`window.place = () => $("servers").getBoundingClientRect().top; window.before = place()`)
	setWeight("web3", 77)
	reportHealth(t, daemon, "fail", "status 503", "pg1")
	b.until(`frame.view.service.servers[2].effective_weight === 77`)
	b.shows("verdict", "db ")
	b.showsTexts("#servers tbody b", "web2 web1 web3")
	b.until(`place() === before`)
	b.eval(`Date.now = realNow`) // The pointer rests where it is.
	b.showsTexts("#servers tbody b", "web3 web2 web1")

	setWeight("web1", 9)
	b.enter("[data-column=Weight]", "")
	b.showsTexts("#servers tbody b", "web2 web1 web3")
	b.enter("[data-column=Weight]", "")
	b.showsTexts("#servers tbody b", "web1 web2 web3")
	b.until(`!document.querySelector("[aria-sort]")`)
}

func TestLongNamesFitAPhone(t *testing.T) {
	servertest.Installed(t, "chromium")
	policy := writeTemp(t, fmt.Sprintf(`local shop = { name = "shop-frontend-production-eu-central-1a" }
		for i = 1, 12 do shop[i] = real_server("127.77.1." .. i .. ":80") { name = "shop-frontend-production-eu-central-1a-" .. i } end
		virtual_server %q (shop)`, servertest.Port(t)))
	daemon, _, _ := startProxy(t, policy, 12, "--dashboard", servertest.Port(t).String())
	mustOrder(t, daemon, request.Command{Do: request.DoDrain, Server: "127.77.1.1"})
	b := newBrowser(t)
	b.openDashboard(daemon, api.Key{Name: "maria"})
	b.fitsAPhone()
	b.screenshot("long-names-overview")

	b.enter(".pool h2 a", "")
	b.toggle(`[data-select="127.77.1.1:80"]`)
	b.shows("selection", "Change 1…Resume 1…")
	b.toggle("[data-action=selectAll]")
	b.shows("selection", "Take out 11…")
	b.fitsAPhone()
	b.until(`[...document.querySelectorAll("#servers .discloser")].every((name) => name.scrollWidth <= name.clientWidth)`)
	b.screenshot("long-names-servers")
	b.resizeTo(390, 844)
	b.screenshot("long-names-servers-390")

	b.enter("#selection [data-command=takeOut]", "")
	b.fill("[name=why]", "all")
	b.showsTexts("#missing", "Type shop-frontend-production-eu-central-1a to confirm.")
	b.fitsAPhone()
	b.screenshot("long-names-dialog")
}
