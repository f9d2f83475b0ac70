//go:build kernel

package ipvslib_test

import (
	"os/exec"
	"strings"
	"testing"

	"luavs/internal/testkit/luatest"
	"luavs/ipvs"
)

// ipvsadm shows the settings that a script has changed.
func TestKernelHasTheSettingsOfScripts(t *testing.T) {
	client, err := ipvs.Dial()
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	b := luatest.New(t)
	b.Host.Kernel = client
	got := b.Must(t, `
		ipvs.timeouts { tcp = "10m", tcpfin = 100, udp = "200s" }
		ipvs.sysctl("expire_nodest_conn", true)
		print(ipvs.sysctl("expire_nodest_conn"), ipvs.sysctl("sync_threshold"), ipvs.info().version)
		print(#ipvs.connections {})
		local function say(id) return ipvs.ensure_daemon { role = "master", interface = "lo", sync_id = id } end
		print(say(7), say(7), say(8), say(8), #ipvs.daemons())
		ipvs.stop_daemon("master")`)
	if want := "1\t3 50\t1.2.1\n0\ntrue\tfalse\ttrue\tfalse\t1"; got != want {
		t.Errorf("printed %q, want %q", got, want)
	}
	out, err := exec.Command("ipvsadm", "-L", "--timeout").CombinedOutput()
	if err != nil || !strings.Contains(string(out), "600 100 200") {
		t.Errorf("ipvsadm -L --timeout: %v\n%s", err, out)
	}
	b.Must(t, `ipvs.sysctl("expire_nodest_conn", 0) ipvs.timeouts { tcp = 900, tcpfin = 120, udp = 300 }`)
}
