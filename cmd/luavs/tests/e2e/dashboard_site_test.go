package e2e

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/internal/testkit/servertest"
)

// smallSite has two ports of three web servers. The machine of web3 also has a database.
const smallSite = `local reported = check.ttl { ttl = "1h", initial = "up" }
for name, port in pairs { http = 80, https = 443 } do
  local site = { name = name, check = reported, policy = policy.standard { sorry_server = "127.77.1.9:" .. port } }
  for i = 1, 3 do site[i] = real_server("127.77.1." .. i .. ":" .. port) { name = "web" .. i } end
  virtual_server("127.77.0.2:" .. 7000 + port)(site)
end
virtual_server "127.77.0.2:7432" { name = "db", keep = 1, check = reported, real_server "127.77.1.3:5432" { name = "pg1" } }`

// startSmallSite returns a daemon whose servers have all passed their checks.
func startSmallSite(t *testing.T) *api.Client {
	servertest.Installed(t, "chromium")
	daemon, _, _ := startProxy(t, writeTemp(t, smallSite), 3, "--dashboard", servertest.Port(t).String())
	reportHealth(t, daemon, "pass", "", "web1", "web2", "web3", "pg1")
	return daemon
}

// openDashboard opens the page of a daemon with a new key that has the rights of an example.
func (b *browser) openDashboard(daemon *api.Client, key api.Key) {
	b.t.Helper()
	key.Until = time.Now().Add(time.Hour)
	page, err := daemon.Keys(b.t.Context(), api.KeyRequest{New: &api.Key{Name: "nobody", Until: key.Until}})
	if err != nil {
		b.t.Fatal(err)
	}
	created, err := daemon.Keys(b.t.Context(), api.KeyRequest{New: &key})
	if err != nil {
		b.t.Fatal(err)
	}
	address, _, _ := strings.Cut(page.URL, "#")
	b.call("Page.navigate", object{"url": cmp.Or(created.URL, address+"#key="+created.Secret)})
	b.until(fmt.Sprintf(`frame.key.name === %q`, key.Name))
}

// showsTexts waits until the elements of a selector have these texts, joined by spaces.
func (b *browser) showsTexts(selector, want string) {
	b.t.Helper()
	b.until(fmt.Sprintf(`[...document.querySelectorAll(%q)].map((e) => e.textContent.trim()).join(" ") === %q`, selector, want))
}

// showsOnce waits until the reader sees a text exactly once.
func (b *browser) showsOnce(text string) {
	b.t.Helper()
	b.until(fmt.Sprintf(`document.body.innerText.split(%q).length === 2`, text))
}

// overlaps lists the texts and inputs that cover each other, in the open dialog or else in the page.
const overlaps = `(() => {
	const root = document.querySelector("dialog[open]") ?? document.body, boxes = [];
	const walker = document.createTreeWalker(root), range = new Range();
	scrollTo(0, 0);
	while (walker.nextNode()) {
		const node = walker.currentNode, parent = node.parentElement;
		if (!(node instanceof Text || node.matches?.("input")) || parent.closest(".small .head")) continue;
		range.selectNode(node);
		const limit = getComputedStyle(parent).overflowX === "hidden" ? parent.getBoundingClientRect().right : Infinity;
		for (const { left, right, top, bottom } of range.getClientRects()) boxes.push({ node, left, right: Math.min(right, limit), top, bottom });
	}
	const tolerance = 2;
	const covers = (a, b) => Math.min(a.right, b.right) - Math.max(a.left, b.left) > tolerance && Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > tolerance;
	const label = ({ node }) => node.data ?? node.outerHTML;
	return boxes.flatMap((a, i) => boxes.slice(i + 1).filter((b) => a.node !== b.node && covers(a, b)).map((b) => label(a) + " / " + label(b))).join("; ");
})()`

// brokenWords lists the words of ordinary length that begin on one line and end on the next.
const brokenWords = `(() => {
	const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), range = new Range(), broken = [];
	while (walker.nextNode()) {
		for (const { 0: word, index } of walker.currentNode.data.matchAll(/(?<!\S)[a-z]\w{1,13}(?!\S)/gi)) {
			range.setStart(walker.currentNode, index);
			range.setEnd(walker.currentNode, index + word.length);
			if (new Set([...range.getClientRects()].map((box) => box.top)).size > 1) broken.push(word);
		}
	}
	return broken.join(" ");
})()`

// fitsAPhone wants a narrow page without horizontal scrolling, overlaps, broken words or markup from users, and no errors
// until now.
func (b *browser) fitsAPhone() {
	b.t.Helper()
	for _, width := range []int{390, 360} {
		b.resizeTo(width, 640)
		b.until(fmt.Sprintf(`innerWidth === %d && document.documentElement.scrollWidth <= innerWidth && !document.querySelector("img")`, width))
		if found := b.eval(overlaps); found != "" {
			b.t.Errorf("at %d pixels, these overlap: %v", width, found)
		}
		if found := b.eval(brokenWords); found != "" {
			b.t.Errorf("at %d pixels, these words are broken: %v", width, found)
		}
	}
	if len(b.console) > 0 {
		b.t.Error(b.console)
	}
}

const (
	httpCard  = `.pool[data-key$=":7080"] `
	httpsCard = `.pool[data-key$=":7443"] `
	dbCard    = `.pool[data-key$=":7432"] `
)

func TestDashboardShowsEveryServerOfASmallSite(t *testing.T) {
	daemon := startSmallSite(t)
	b := newBrowser(t)
	b.openDashboard(daemon, api.Key{Name: "maria"})
	b.showsTexts(".line .name b", "pg1 web1 web2 web3 web1 web2 web3")

	reportHealth(t, daemon, "fail", markup, "web2")
	b.showsTexts("#verdict h1", "web2 is down")
	b.shows("verdict", "Clients are served")
	b.showsTexts(httpCard+".state b", "up down up")
	b.showsTexts(httpCard+".work", "gets clients no clients"+markup+" gets clients")
	b.shows("recent", "web2 went down: "+markup)
	b.screenshot("small-site")

	// The search stays out of the way until it is wanted, and then lists what matches.
	b.until(`getComputedStyle(document.querySelector(".head")).clipPath !== "none"`)
	b.call("Input.dispatchKeyEvent", object{"type": "keyDown", "key": "/"})
	b.until(`document.activeElement.id === "find" && getComputedStyle(document.querySelector(".head")).clipPath === "none"`)
	b.call("Input.insertText", object{"text": "pg1"})
	b.showsTexts(".service .name b", "db")
	b.fill("#find", "web3")
	b.showsTexts(".service .story b", "web3 web3")
	b.until(`!$("services").textContent.includes("web2")`)
	b.screenshot("search")
	b.eval(`$("find").value = ""; $("find").oninput()`)

	reportHealth(t, daemon, "fail", "status 503", "web1", "web3")
	b.showsTexts(httpCard+".line .name b", "web1 web2 web3 sorry")
	b.showsTexts(httpCard+".line .plain", "Take out… Take out… Take out…")
	b.fitsAPhone()
	b.until(`(document.activeElement.blur(), getComputedStyle(document.querySelector(".head")).clipPath === "none")`)
	b.screenshot("small-site-phone")
}

func TestDashboardTakesOutAllPortsOfAMachine(t *testing.T) {
	daemon := startSmallSite(t)
	b := newBrowser(t)
	b.openDashboard(daemon, api.Key{Name: "maria"})

	b.enter(`[data-server="127.77.1.3:80"]`, "")
	b.showsTexts("#order h2", "Take web3 out of http, https")
	b.shows("order", "New clients of https will go to 2 of 3 servers: web1, web2.")
	b.screenshot("machine-dialog")
	reportHealth(t, daemon, "fail", "status 503", "web2")
	b.shows("verdict", "web2 is down")
	b.fill("[name=why]", "new kernel")
	b.acceptChange("New clients of https will go to 1 of 3 servers: web1.")
	b.showsTexts("#order pre", "luavs drain 127.77.1.3:80 127.77.1.3:443 --why 'new kernel'")
	b.enter("[name=why]", "")
	b.showsTexts(`.line[data-key^="127.77.1.3:"] .note`, "by maria: new kernel by maria: new kernel")
	b.showsTexts(dbCard+".state b", "up")

	b.enter(`[data-server="127.77.1.3:443"]`, "")
	b.showsTexts("#order h2", "Resume web3 in http, https")
	b.shows("order", "In https, this ends the drain by maria (new kernel) on web3.")
	b.call("Input.insertText", object{"text": "TLS first"})
	b.toggle("[name=allPorts]")
	b.showsTexts("#order pre", "luavs resume 127.77.1.3:443 --service 'tcp 127.77.0.2:7443' --why 'TLS first'")
	b.until(`document.activeElement.name === "allPorts"`)
	b.enter("[name=why]", "")
	b.showsTexts(httpsCard+".clients", "gets clients no clients gets clients")
	b.showsTexts(httpCard+".clients", "gets clients no clients no clients")

	// It is the last server of only one of its virtual servers.
	b.enter(`[data-server="127.77.1.1:443"]`, "")
	b.enter("[name=why]", "too")
	b.shows("order", "To confirm, type http")
	b.shows("order", "New clients of http will go to the sorry server 127.77.1.9:80.")
	b.until(`document.querySelector(".go").disabled`)
	b.fitsAPhone()
}

func TestDashboardOfASmallSiteKeepsToItsKey(t *testing.T) {
	daemon := startSmallSite(t)
	b := newBrowser(t)

	b.openDashboard(daemon, api.Key{Name: "ci", Role: api.RoleOperate, Services: &[]string{"https"}})
	b.showsTexts(".pool h2 b", "https")
	b.until(`!/pg1|\bhttp\b/.test(document.body.innerText)`)
	b.enter(`[data-server="127.77.1.3:443"]`, "")
	b.showsTexts("#order h2", "Take web3 out of https")
	b.enter("[name=why]", "release")
	b.shows("services", "by ci: release")

	b.openDashboard(daemon, api.Key{Name: "wall", SeeOnly: true})
	b.showsTexts(httpCard+".state b", "up up up")
	b.enter(`[data-server="127.77.1.1:80"]`, "")
	b.shows("order", "Your key is read-only")
	b.until(`document.querySelector(".go").hidden`)
	b.fitsAPhone()
}
