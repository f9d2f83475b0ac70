package e2e

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/internal/testkit/servertest"
)

func TestDashboardShowsRatesAndChangesSeveralServers(t *testing.T) {
	servertest.Installed(t, "chromium")
	const service = "127.77.0.2:7021"
	policy := writeTemp(t, fmt.Sprintf(`virtual_server %q { name = "web", real_server %q { name = "web1" },
		real_server "127.77.1.2:80" { name = "web2", weight = 0 } }
	virtual_server "127.77.0.2:7022" { name = "api", keep = 1, real_server "127.77.1.1:80" { name = "api1" },
		real_server "127.77.1.2:80" { name = "api2" }, real_server "127.77.1.3:80" { name = "api3" } }`, service, webServer(t, "web1").Addr()))
	daemon, _, _ := startProxy(t, policy, 2, "--dashboard", servertest.Port(t).String(), "--resync", "1s")
	key, err := daemon.Keys(t.Context(), api.KeyRequest{New: &api.Key{Name: "maria", Until: time.Now().Add(time.Hour)}})
	if err != nil {
		t.Fatal(err)
	}
	b := newBrowser(t)
	b.call("Page.navigate", object{"url": key.URL})

	b.showsNoGreen(".pool") // No server has checks.
	b.enter(`[data-key$=":7021"] a`, "")
	b.enter(`[data-details="127.77.1.2:80"]`, "")
	b.enter("#servers .discloser", "")
	const idle = "0 new/s · 0 B/s in · 0 B/s out"
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: time.Minute}
	until(t, func() bool {
		if response, err := client.Get("http://" + service); err == nil {
			response.Body.Close()
		}
		return b.eval(`!/(^| )0 /.test(document.querySelector(".rates").textContent)`) == true
	}, "")
	b.shows("side", idle) // of web2
	b.until(fmt.Sprintf(`document.querySelector(".rates").textContent === %q`, idle))

	b.toggle("[data-action=selectAll]")
	b.enter(".bar a", "")
	b.enter(`[data-key$=":7022"] a`, "")
	b.shows("side", "api3")
	b.until(`!document.querySelector("#side :checked")`) // both have a server at one address
	b.toggle("[data-action=selectAll]")
	b.enter("#selection [data-command=takeOut]", "")
	b.enter("[name=why]", "all")
	b.shows("order", "would have 0 of 3 servers in rotation, but keep is 1")
	b.until(`$("order").open && document.querySelector(".go").disabled`)
	b.enter("[data-action=cancel]", "")

	b.toggle(`[data-select="127.77.1.2:80"]`)
	b.enter("#selection [data-command=takeOut]", "")
	b.shows("order", "go to 1 of 3 servers")
	b.shows("order", "luavs drain 127.77.1.1:80 127.77.1.3:80 --service")
	b.enter("[name=why]", "rack 4")
	b.shows("side", "by maria: rack 4")
	b.until(`!document.querySelector("#side :checked")`)
	wantStates := func(want string) {
		t.Helper()
		b.until(fmt.Sprintf(`frame.view.service.servers.map((s) => s.state).join(" ") === %q`, want))
	}
	wantStates("draining up draining")

	b.toggle("[data-action=selectAll]")
	b.shows("selection", "Take out 1…Resume 2…")
	b.resize(360)
	b.until(`document.documentElement.scrollWidth <= 360`)
	b.enter("#selection [data-command=resume]", "")
	b.shows("order", "Resume api1, api3 in api")
	b.enter("[name=why]", "done")
	wantStates("up up up")

	b.enter("#selection [data-command=force]", "") // api2 is still selected
	b.shows("order", "luavs force 127.77.1.2:80 --service")
	b.enter("[name=why]", "health page")
	b.shows("side", "forced up by maria")
	b.toggle(`[data-select="127.77.1.2:80"]`)
	b.enter("#selection [data-command=resume]", "")
	b.shows("order", "this ends the force by maria (health page) on api2")
	b.enter("[name=why]", "repaired")
	b.until(`!frame.view.service.servers.some((s) => s.force)`)
	if len(b.console) > 0 {
		t.Error(b.console)
	}
}
