package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"luavs/engine/control/request"
)

// The master handler runs until the director yields. The events of a vrrp are handled in order, so one that
// was repeated shows before the next.
const slowHandlerPolicy = `local function note(event) log.info("handled " .. event .. " in version %d") end
virtual_server "10.0.0.1:80" { real_server "127.0.0.1:9" }
local vip = vrrp "web" { interface = "eth0", id = 51, every = "100ms" }
on("master", function()
  note "master"
  while vip.fit do sleep "10ms" end
end)
on("unfit", function() note "unfit" end)
on("fit", function() note "fit" end)
`

func TestAReloadRepeatsAMasterHandlerOnlyIfItCancelsIt(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	write("web.lua", fmt.Sprintf(slowHandlerPolicy, 1))
	daemon, _, logFile := startProxy(t, dir, 1, "--dataplane", "memory")
	send := func(o request.Command) {
		if _, err := daemon.Command(t.Context(), o); err != nil {
			t.Fatal(err)
		}
	}
	var log []byte
	await := func(text string) {
		t.Helper()
		until(t, func() bool {
			log, _ = os.ReadFile(logFile)
			return strings.Contains(string(log), text)
		}, logFile)
	}
	await("handled master in version 1")

	write("web.lua", fmt.Sprintf(slowHandlerPolicy, 2))
	await("handled master in version 2")

	write("other.lua", `on("start", function() log.info "another file has started" end)`)
	await("another file has started")
	send(request.Command{Do: request.DoYield, Server: "web"})
	await("handled unfit in version 2")

	write("web.lua", fmt.Sprintf(slowHandlerPolicy, 3))
	if err := daemon.Reload(t.Context()); err != nil { // a handler of "reload" may run before the vrrp has the new version
		t.Fatal(err)
	}
	send(request.Command{Do: request.DoResume, Server: "web"})
	// The handler of unfit may have stopped something, so master follows fit. The reload itself must not repeat it.
	await("handled master in version 3")

	got := regexp.MustCompile(`\w+ in version \d`).FindAllString(string(log), -1)
	want := []string{"master in version 1", "master in version 2", "unfit in version 2", "fit in version 3", "master in version 3"}
	if !slices.Equal(got, want) {
		t.Errorf("handled %q, want %q", got, want)
	}
}
