//go:build kernel

package e2e

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"luavs/cmd/luavs/cli"
)

// second starts another daemon on the same kernel, with its own state directory and socket.
func (l *lab) second(policy string, flags ...string) *daemon {
	l.t.Helper()
	socket := filepath.Join(l.dir, "second.sock")
	args := append([]string{"run", "--listen", socket, "--state", filepath.Join(l.dir, "second")}, flags...)
	return (&daemon{l: l, cmd: luavs(append(args, policy)...), socket: socket}).launch()
}

// TestKernelTwoDaemons checks that a second daemon on one kernel is rejected, unless it has its own
// range of firewall marks. Then each keeps its services. If the second declares a service of the
// first, both report the changes of the other, as for any other program.
func TestKernelTwoDaemons(t *testing.T) {
	l := newLab(t)
	l.start("web1")
	l.start("web2")
	first := l.run(l.policy("web.lua", policyText(1)))
	first.serving("web1", "web2")
	table := l.rules()
	other := l.policy("other.lua", `virtual_server "10.10.31.100:81" { real_server "192.168.31.101:81" {} }`)

	out, err := luavs("run", "--listen", l.dir+"/second.sock", "--state", l.dir+"/second", other).CombinedOutput()
	var exit *exec.ExitError
	if want := fmt.Sprintf("another luavs (pid %d) manages IPVS in this network namespace", first.cmd.Process.Pid); !errors.As(err, &exit) || exit.ExitCode() != cli.ExitFailed || !strings.Contains(string(out), want) {
		t.Errorf("a second daemon: got %v and\n%s\nwant exit code %d and %q", err, out, cli.ExitFailed, want)
	}
	if now := l.rules(); now != table {
		t.Errorf("it changed the table from\n%s\nto\n%s", table, now)
	}

	second := l.second(other, "--path-marks", "7000-7999")
	eventually(t, "both keep their services", func() bool {
		return l.rules() == table+"-A -t 10.10.31.100:81 -s wlc\n-a -t 10.10.31.100:81 -r 192.168.31.101:81 -m -w 1\n"
	})
	l.policy("other.lua", `virtual_server "10.10.31.100:80" { scheduler = "rr", real_server "192.168.31.103:80" {} }`)
	for _, d := range []*daemon{first, second} {
		eventually(t, "a daemon tells of the other", func() bool {
			return strings.Contains(d.logged(), "service was changed outside LuaVS")
		})
	}
	second.end()
	first.serving("web1", "web2")
}

// TestKernelSecondDaemonOfRoot runs a daemon as docs/luavs.service does, without root. A second one
// that root starts must still be rejected.
func TestKernelSecondDaemonOfRoot(t *testing.T) {
	l := newLab(t)
	l.start("web1")
	home, first := l.runWithoutRoot(policyText(1), "+net_admin")
	first.serving("web1")
	out, err := luavs("run", "--listen", l.dir+"/second.sock", "--state", l.dir+"/second", filepath.Join(home, "policy.lua")).CombinedOutput()
	if want := fmt.Sprintf("another luavs (pid %d) manages IPVS", first.cmd.Process.Pid); err == nil || !strings.Contains(string(out), want) {
		t.Errorf("got %v and\n%s\nwant %q", err, out, want)
	}
}
