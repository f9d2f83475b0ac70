package e2e

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/engine/control/request"
	"luavs/internal/testkit/servertest"
)

// forecast returns the sentences of the open dialog's forecast, one in each line.
func (b *browser) forecast() string {
	b.t.Helper()
	b.until(`$("order").open && document.querySelector(".forecast").ariaBusy === "false"`)
	return b.eval(`[...document.querySelectorAll(".forecast p")].map((p) => p.textContent).join("\n")`).(string)
}

// confirm completes the open dialog with a reason, sends its command, and dismisses any warnings.
func (b *browser) confirm(why string) {
	b.t.Helper()
	b.forecast()
	if name := b.eval(`document.querySelector(".sure:not([hidden]) b")?.textContent`); name != nil {
		b.fill("[name=sure]", name.(string))
	}
	b.enter("[name=why]", why)
	b.dismissWarnings()
}

// acceptChange waits until the open dialog holds back its command because the forecast has changed, and accepts that.
func (b *browser) acceptChange(text string) {
	b.t.Helper()
	b.shows("order", text)
	b.showsTexts("#missing", "Confirm that you have read the new forecast.")
	b.until(`document.querySelector(".go").disabled`)
	b.enter("[name=read]", "")
}

// holdForecasts keeps the page from learning of any change until it sends a command.
func (b *browser) holdForecasts() {
	b.t.Helper()
	b.eval(`{
		const send = post, { promise, resolve } = Promise.withResolvers();
		window.isHeld = false;
		const release = () => { post = send; resolve(); };
		post = async (path, body) => {
			if (path === "order") release();
			isHeld = true;
			await promise;
			return send(path, body);
		};
	}`)
	b.until(`isHeld`)
}

// dismissWarnings waits until a command has been applied, and closes its dialog if that is still open.
func (b *browser) dismissWarnings() {
	b.t.Helper()
	b.until(`!$("order").open || Boolean(document.querySelector("#order [role=status]"))`)
	b.eval(`$("order").close()`)
}

func mustOrder(t *testing.T, daemon *api.Client, o request.Command) {
	t.Helper()
	if _, err := daemon.Command(t.Context(), o); err != nil {
		t.Fatal(err)
	}
}

const (
	web1Port80 = `[data-server="127.77.1.1:80"]`
	web2Port80 = `[data-server="127.77.1.2:80"]`
)

func TestDashboardGivesADrainADurationAndADeadline(t *testing.T) {
	servertest.Installed(t, "chromium")
	addrs, vip := startNamedServers(t), servertest.Port(t).String()
	pool := forecastCase{name: "plain", servers: "web1 web2", withoutWeb1: "web2"}
	daemon, _, _ := startProxy(t, writeTemp(t, pool.declaration(vip, addrs)), 2, "--dashboard", servertest.Port(t).String())
	b := newBrowser(t)
	b.openDashboard(daemon, api.Key{Name: "maria"})
	site := &forecastSite{browser: b, forecastCase: pool, vip: vip}
	site.awaitClients("web1 web2")

	site.openFor("takeOut", addrs["web1"])
	b.showsTexts("#missing", "Enter a reason.")
	b.fill("[name=lasts]", "soon")
	b.shows("order", `LuaVS would refuse this: for "soon": want a duration`)
	b.showsTexts("#missing", "LuaVS would refuse this.")
	b.fill("[name=why]", "new kernel")
	b.fill("[name=lasts]", " 72h ")
	b.shows("order", "--for 72h")
	b.forecast()
	b.screenshot("drain-dialog")
	// Enter counts although it comes before the forecast. The reply is ready, so that a slow machine cannot delay it.
	b.eval(`post("forecast", { do: "drain", service: "plain", servers: ["web1"] }).then((reply) => {
		const send = post, field = document.querySelector("[name=lasts]");
		post = async () => { post = send; return reply; };
		field.value = " 3d ";
		field.dispatchEvent(new Event("input", { bubbles: true }));
		field.dispatchEvent(new KeyboardEvent("keydown", { key: "Enter", bubbles: true }));
	})`)
	b.dismissWarnings()
	b.showsTexts(".line .plain", "Resume… Change… Take out… Take out…")
	b.screenshot("draining")
	b.fitsAPhone()
	b.screenshot("draining-phone")
	b.resize(1440)
	b.enter(".pool h2 a", "")
	b.enter(fmt.Sprintf("[data-details=%q]", addrs["web1"]), "")
	b.until(`/the drain ends at [\d: -]+, in [23]d/.test($("servers").textContent)`)
	b.shows("servers", "applies until the command expires, or it is resumed")

	site.openFor("change", addrs["web1"])
	b.until(`/^(3d|2d23h5\dm)$/.test(document.querySelector("[name=lasts]").value)`)
	b.fill("[name=deadline]", "1h")
	b.shows("order", "will be cut within 1h.")
	b.confirm("")
	b.shows("servers", "by maria: new kernel; remaining connections are cut at")
	b.shows("servers", "the drain ends at")
	b.screenshot("draining-details")
	if site.open["web1"].ask() != "web1" {
		t.Error("the connection was cut before its deadline")
	}

	site.openFor("change", addrs["web1"])
	b.toggle("[name=do][value=maintenance]")
	site.compare(request.Command{Do: request.DoMaintenance}, "web2")
	b.showsTexts(fmt.Sprintf("[data-key=%q] .state", addrs["web1"]), "maintenance")
}

func TestADialogIsRefusedOnlyIfItsForecastChanges(t *testing.T) {
	daemon := startSmallSite(t)
	b := newBrowser(t)
	b.openDashboard(daemon, api.Key{Name: "maria"})

	b.enter(web1Port80, "")
	b.forecast()
	mustOrder(t, daemon, request.Command{Do: request.DoDrain, Server: "pg1", Keep: "0"})
	b.confirm("another site has changed")
	b.shows("services", "by maria: another site has changed")

	// A colleague drains the same server.
	b.resizeTo(360, 640)
	b.enter(web2Port80, "")
	b.fill("[name=lasts]", "2h")
	b.forecast()
	b.holdForecasts()
	mustOrder(t, daemon, request.Command{Do: request.DoDrain, Server: "web2", Why: "bad disk"})
	b.shows("services", "bad disk")
	b.fill("[name=why]", "new kernel")
	b.enter(".go", "") // This scrolls to the end of the dialog.
	b.shows("order", "Not applied: the forecast has changed")
	b.shows("order", "In http, this replaces the drain by")
	b.until(`[document.querySelector("[role=alert] .bad").getBoundingClientRect()].every((box) => box.top >= $("order").offsetTop && box.bottom <= innerHeight)`)
	b.screenshot("refusal-phone")
	b.showsTexts("#order pre", "luavs drain 127.77.1.2:80 127.77.1.2:443 --why 'new kernel' --for 2h")
	b.showsTexts(".go", "Drain web2")

	// The warnings of both ports are shown, and nothing looks like a refusal.
	b.acceptChange("(bad disk) on web2")
	b.enter("[name=why]", "")
	b.showsTexts("#order h2", "The command was applied")
	b.until(`document.querySelectorAll("[role=status] .notice.warn").length === 2 && !document.querySelector("#order .bad")`)
	b.screenshot("warning-phone")
	b.fitsAPhone()

	b.enter("[data-action=cancel]", "")
	b.enter(`[data-server="127.77.1.3:80"]`, "")
	b.forecast()
	b.eval(`$("order").scrollTop = 1000; $("order").close()`)
	b.enter(`[data-server="127.77.1.3:80"]`, "")
	b.until(`$("order").open && $("order").scrollTop === 0`)
}

func TestALateReplyReachesOnlyItsOwnDialog(t *testing.T) {
	servertest.Installed(t, "chromium")
	daemon, process, _ := startProxy(t, writeTemp(t, smallSite), 3, "--dashboard", servertest.Port(t).String())
	reportHealth(t, daemon, "pass", "", "web1", "web2", "web3", "pg1")
	b := newBrowser(t)
	b.openDashboard(daemon, api.Key{Name: "maria"})
	b.enter(web1Port80, "")
	b.forecast()

	process.Process.Signal(syscall.SIGSTOP)
	var stopped syscall.WaitStatus
	if _, err := syscall.Wait4(process.Process.Pid, &stopped, syscall.WUNTRACED, nil); err != nil {
		t.Fatal(err)
	}
	b.enter("[name=why]", "first")
	b.shows("order", "the outcome is unknown")
	b.screenshot("unknown-outcome")
	b.enter("[data-action=cancel]", "")
	b.enter(web2Port80, "")
	b.fill("[name=why]", "second")
	b.showsTexts("#missing", "LuaVS does not respond.")
	process.Process.Signal(syscall.SIGCONT)

	b.until(`performance.getEntriesByName(new URL("v1/order", location)).length === 1`)
	b.shows("services", "by maria: first")
	b.until(`$("order").open && !document.querySelector("[role=alert]").textContent`)
	b.shows("order", "luavs drain 127.77.1.2:80 127.77.1.2:443 --why second")
}

func TestALinkWorksInANewTab(t *testing.T) {
	daemon := startSmallSite(t)
	b := newBrowser(t)
	b.openDashboard(daemon, api.Key{Name: "maria"})
	link := b.eval(`document.querySelector(".pool h2 a").href`)

	first := b.tab
	b.openTab()
	b.call("Page.navigate", object{"url": link})
	b.showsTexts(".bar h2 b", "db")

	// The key ends with the last tab.
	second := b.tab
	b.openTab()
	b.closeTab(first)
	b.closeTab(second)
	b.call("Page.navigate", object{"url": link})
	b.shows("verdict", "needs an access key")
	b.until(`localStorage.length === 0`)
}

func TestAScreenOnAWallKeepsItsOwnKey(t *testing.T) {
	daemon := startSmallSite(t)
	wall, err := daemon.Keys(t.Context(), api.KeyRequest{New: &api.Key{Name: "wall", SeeOnly: true, Until: time.Now().AddDate(0, 3, 0)}})
	if err != nil {
		t.Fatal(err)
	}
	b := newBrowser(t)
	b.openDashboard(daemon, api.Key{Name: "maria"})
	link := b.eval(`location.href`)
	_, secret, _ := strings.Cut(wall.URL, "#key=")
	b.eval(fmt.Sprintf(`localStorage.setItem("key", %q)`, secret))

	b.openTab()
	b.call("Page.navigate", object{"url": link})
	b.until(`Boolean(frame)`)
	b.eval(`otherTabs.onmessage({ data: { key: "lent to a third tab" } })`)

	b.until(`frame.key.name === "wall" && sessionStorage.length === 0`)
}

func TestDashboardChangesOnlyWhatIsEdited(t *testing.T) {
	daemon := startSmallSite(t)
	mustOrder(t, daemon, request.Command{Do: request.DoDrain, Server: "web1", Owner: "ansible", Why: "release", For: "3d"})
	mustOrder(t, daemon, request.Command{Do: request.DoMaintenance, Server: "web2", Why: "bad disk"})
	b := newBrowser(t)
	b.openDashboard(daemon, api.Key{Name: "maria"})
	b.showsTexts("button"+web1Port80, "Resume… Change…")
	b.enter(httpCard+"h2 a", "")
	b.toggle(`[data-select="127.77.1.1:80"]`)
	b.toggle(`[data-select="127.77.1.2:80"]`)
	b.eval(`window.marks = () => frame.view.service.servers.slice(0, 2).map((s) => s.mark); window.before = marks()`)

	b.enter("#selection [data-command=change]", "")
	b.toggle("[name=whose][value=all]")
	b.fill("[name=deadline]", "10m")
	b.shows("order", "--owner ansible --why release --deadline 10m --for ")
	b.shows("order", "luavs maintenance 127.77.1.2:80 --service 'tcp 127.77.0.2:7080' --why 'bad disk' --deadline 10m")
	b.screenshot("change-dialog")
	b.confirm("")
	b.until(`marks().every((m, i) => m.until && ["kind", "owner", "why", "by", "expires"].every((name) => m[name] === before[i][name]))`)

	// Beside the drain of an owner, the operator adds their own.
	openChange := func() {
		b.toggle(`[data-select="127.77.1.1:80"]`)
		b.enter("#selection [data-command=change]", "")
	}
	b.eval(`window.markOf = (owner) => operatorMarks(frame.view.service.servers[0]).find((m) => m.owner === owner)`)
	openChange()
	b.shows("order", "choose one drain or maintenance")
	b.toggle("[name=whose][value=own]")
	b.showsTexts(".go", "Drain web1")
	b.confirm("disk")
	b.until(`markOf("operator")?.why === "disk" && !markOf("operator").expires && markOf("operator ansible").why === "release"`)

	// Of two drains, they choose one. The fields that they have not edited follow a colleague.
	openChange()
	b.shows("order", "web1 has a drain without an owner, by maria: disk.")
	b.toggle(`[name=whose][value="operator ansible"]`)
	b.fill("[name=why]", "long release")
	b.forecast()
	mustOrder(t, daemon, request.Command{Do: request.DoDrain, Server: "web1", Owner: "ansible", Why: "hotfix", For: "2h"})
	b.acceptChange("(hotfix) on web1")
	b.shows("order", ": hotfix.")
	b.until(`/^(2h|1h5\dm)$/.test(document.querySelector("[name=lasts]").value)`)
	b.until(`/--why 'long release' --for (2h|1h5\dm)$/.test(document.querySelector("#order pre").textContent)`)
	b.screenshot("change-owner-dialog")
	b.confirm("")
	b.until(`markOf("operator ansible").why === "long release" && markOf("operator").why === "disk"`)

	b.toggle(`[data-select="127.77.1.3:80"]`)
	b.enter("#selection [data-command=weight]", "")
	b.fill("[name=weight]", "0")
	b.shows("order", "To confirm, type http")
	b.fill("[name=weight]", "7")
	b.shows("order", "luavs weight 127.77.1.3:80 7 --service")
	b.screenshot("weight-dialog")
	b.confirm("more memory")
	b.shows("servers", "weight 7 instead of 1, set by maria")
}
