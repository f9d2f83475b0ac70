package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/engine/control/request"
	"luavs/engine/model/history"
	"luavs/internal/testkit/servertest"
)

const markup = `<img src=x onerror=alert(1)>`

// reportedShop has servers whose health the test reports.
const reportedShop = `virtual_server "127.77.0.2:7020" {
  name = "shop", check = check.ttl { ttl = "1h", initial = "up" }, policy = policy.standard { sorry_server = "127.77.1.9:80" },
  real_server "127.77.1.1:80" { name = "web1" }, real_server "127.77.1.2:80" { name = "web2" },
  real_server "127.77.1.3:80" { name = "` + markup + `" },
}`

func reportHealth(t *testing.T, daemon *api.Client, outcome, text string, servers ...string) {
	t.Helper()
	for _, server := range servers {
		if _, err := daemon.Report(t.Context(), request.Report{Server: server, Outcome: outcome, Text: text}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestDashboardInABrowser(t *testing.T) {
	servertest.Installed(t, "chromium")
	policy, addr := writeTemp(t, reportedShop), servertest.Port(t).String()
	flags := []string{"--dashboard", addr, "--state", t.TempDir()}
	daemon, process, _ := startProxy(t, policy, 3, flags...)
	reportHealth(t, daemon, "pass", "", "web1", "web2", markup)
	key, err := daemon.Keys(t.Context(), api.KeyRequest{New: &api.Key{Name: "maria", Until: time.Now().Add(time.Hour)}})
	if err != nil {
		t.Fatal(err)
	}
	b := newBrowser(t)
	b.call("Page.navigate", object{"url": "http://" + addr})
	b.shows("verdict", "needs an access key")
	b.call("Page.navigate", object{"url": key.URL})
	b.until(`document.title === "All is well – LuaVS" && !location.hash`)

	b.enter(".pool h2 a", "")
	b.enter(`#servers [data-server="127.77.1.1:80"]`, "")
	b.shows("order", "go to 2 of 3 servers")
	b.shows("order", "Maintenance Stop new connections, and cut existing ones")
	b.enter("[name=why]", "") // no reason, no order
	reportHealth(t, daemon, "fail", markup, markup)
	b.shows("verdict", markup+" is down")
	b.fill("[name=why]", "it's the disk")
	b.acceptChange("go to 1 of 3 servers")
	b.shows("order", `luavs drain 127.77.1.1:80 --service 'tcp 127.77.0.2:7020' --why 'it'\''s the disk'`)
	b.eval(`for (const _ of [1, 2]) document.querySelector(".go").click()`)
	b.enter("[data-details=history]", "")
	b.shows("side", "web1 draining, by maria: it's the disk (shop)")

	b.enter(`#servers [data-server="127.77.1.2:80"]`, "")
	b.enter("[name=why]", "too")
	b.until(`$("order").open && document.querySelector(".go").disabled`)
	b.enter("[name=sure]", "shop")
	b.shows("order", "The command was appliedWarning: this takes the last healthy server of")
	b.enter("[data-action=cancel]", "")
	b.until(`document.title === "✖ shop is on its sorry server – LuaVS"`)
	if found, _ := daemon.History(t.Context(), history.Query{}); strings.Count(fmt.Sprintf("%+v", found), "By:maria") != 2 {
		t.Errorf("want two orders: %+v", found)
	}
	b.resize(360)
	b.until(`document.documentElement.scrollWidth <= 360 && !document.querySelector("img")`)
	b.resize(1280)

	process.Process.Signal(syscall.SIGKILL)
	b.shows("verdict", "No response from LuaVS")
	startProxy(t, policy, 1, flags...)
	b.shows("live", "live") // with the same key
	b.enter(`#servers [data-server="127.77.1.1:80"]`, "")
	b.shows("order", "this ends the drain by maria")
	b.shows("side", "web1 draining, by maria")
	if len(b.console) > 0 {
		t.Error(b.console)
	}
}

func TestTopInATerminal(t *testing.T) {
	servertest.Installed(t, "tmux")
	daemon, process, _ := startProxy(t, writeTemp(t, reportedShop), 3)
	reportHealth(t, daemon, "pass", "", "web1", "web2")
	reportHealth(t, daemon, "fail", "full\x1b[2J", markup)
	dir := t.TempDir()
	tmux := func(args ...string) string {
		out, _ := exec.Command("tmux", append([]string{"-f", os.DevNull, "-S", filepath.Join(dir, "s")}, args...)...).CombinedOutput()
		return string(out)
	}
	tmux("new-session", "-d", "-x", "80", "-y", "24", "sh", "-c",
		`before=$(stty -g); LUAVS_TEST_MAIN=1 "$0" top --listen "$1" && test "$before" = "$(stty -g)" && echo restored; cat`, os.Args[0], process.Args[5])
	defer tmux("kill-server")
	press := func(keys, want string) {
		t.Helper()
		tmux(append([]string{"send-keys"}, strings.Fields(keys)...)...)
		until(t, func() bool {
			screen := tmux("capture-pane", "-p")
			os.WriteFile(filepath.Join(dir, "screen"), []byte("want "+want+"\n"+screen), 0o600)
			return strings.Contains(screen, want)
		}, filepath.Join(dir, "screen"))
	}
	press("", "! "+markup+" is down")
	press("Enter End d", "Reason for drain of web2 in shop: _")
	press("Enter", "Cancelled.")
	press("m disk Enter", "= web2")
	press("End d too Enter", "This is the last server in rotation. To confirm, type shop")
	press("shop Enter", "x shop is on its sorry server")
	press("Escape", "x "+markup+" down for")
	press("", ": full.[2J")
	process.Process.Kill()
	press("", "x No response from LuaVS")
	press("q", "restored")
}
