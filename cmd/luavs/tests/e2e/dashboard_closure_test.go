package e2e

import (
	"testing"

	"luavs/cmd/luavs/api"
)

func TestDashboardClosesAndReopensAVirtualServer(t *testing.T) {
	daemon := startSmallSite(t)
	b := newBrowser(t)
	b.openDashboard(daemon, api.Key{Name: "maria"})

	b.enter(httpCard+"[data-action=askClosure]", "")
	b.enter("[name=why]", markup)
	b.enter("[name=lasts]", "1h")
	b.showsTexts("#order pre", "luavs close 'tcp 127.77.0.2:7080' --why '"+markup+"' --for 1h")
	b.until(`$("order").open && document.querySelector(".go").disabled`)
	b.screenshot("close-dialog")
	b.enter("[name=sure]", "http")
	b.until(`!$("order").open`)
	b.shows("verdict", "http is closed by maria")
	b.shows("services", "It is closed by maria until 20")
	b.shows("services", markup+"; clients get the sorry server 127.77.1.9:80")
	b.showsTexts(httpsCard+".state b", "up up up")
	b.screenshot("closed")

	b.showsTexts(httpCard+".state b", "closed closed closed serving")
	b.showsTexts(httpCard+".plain", "Reopen…")
	b.until(`$("services").innerText.split("as above").length === 3`)

	// No resume ends a closure, but the details can take a server out for longer than that.
	b.enter(httpCard+"h2 a", "")
	b.shows("side", "It is closed by maria until 20")
	b.showsTexts("#servers td.state", "closed closed closed")
	b.enter(`#servers [data-server="127.77.1.3:80"]`, "")
	b.enter("[name=why]", "bad disk")
	b.enter("[name=sure]", "http")
	b.shows("servers", "bad disk")
	b.enter("[data-label=Extend]", "")
	b.fill("[name=lasts]", "3d")
	b.confirm("")
	b.until(`new Date(frame.view.service.closure.expires) - Date.now() > 2 * DAY`)
	b.fitsAPhone()
	b.screenshot("closed-phone")
	b.resize(800)
	b.screenshot("closed-tablet")
	b.enter("#selection [data-action=askClosure]", "")
	b.shows("order", "In http, this ends the closure by maria")
	b.enter("[name=why]", "done")
	b.showsTexts("#servers [data-clients]", "no yes yes")
	b.fitsAPhone()
}

func TestDashboardResumesAServerBeneathAClosure(t *testing.T) {
	daemon := startSmallSite(t)
	b := newBrowser(t)
	b.openDashboard(daemon, api.Key{Name: "maria"})
	const web3 = `[data-server="127.77.1.3:80"]`
	b.enter(web3, "")
	b.enter("[name=why]", "new kernel")
	b.shows("verdict", "web3 is drained")
	b.enter(httpCard+"[data-action=askClosure]", "")
	b.enter("[name=why]", "migration")
	b.enter("[name=lasts]", "1h")
	b.enter("[name=sure]", "http")
	b.showsTexts(httpCard+".plain", "Reopen… Resume… Change…")

	b.enter(web3, "")
	b.shows("order", "It returns to rotation once its checks pass and its virtual server is reopened.")
	b.confirm("done")

	b.showsTexts(httpCard+".plain", "Reopen…")
	b.showsTexts(httpCard+".state b", "closed closed closed serving")
}

func TestDashboardWarnsOfAClosureAndKeepsToItsKey(t *testing.T) {
	daemon := startSmallSite(t)
	b := newBrowser(t)
	b.openDashboard(daemon, api.Key{Name: "dba", Role: api.RoleOperate, Services: &[]string{"db"}})

	b.enter("[data-action=askClosure]", "")
	b.enter("[name=why]", "upgrade")
	b.shows("order", "to close it anyway, override keep")
	b.toggle("[name=override]")
	b.shows("order", "--keep 0")
	b.enter("[name=sure]", "db")
	b.shows("order", "The command was appliedWarning: clients of db will be refused")
	b.shows("order", "this closure has no end")
	b.until(`!$("order").textContent.includes("--")`)
	b.until(`!document.querySelector(".go") && document.activeElement.textContent === "OK"`)
	b.shows("services", "upgrade; clients are refused")

	b.openDashboard(daemon, api.Key{Name: "wall", SeeOnly: true})
	b.enter("[data-action=cancel]", "")
	b.enter(dbCard+"[data-action=askClosure]", "")
	b.shows("order", "Run this on the director instead:luavs reopen 'tcp 127.77.0.2:7432'")
	b.until(`document.querySelector(".go").hidden`)
	b.fitsAPhone()
}
