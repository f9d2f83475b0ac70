//go:build kernel

package e2e

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"luavs/engine/model"
)

// serving waits until the kernel has exactly these web servers, and checks that the status says the same.
func (d *daemon) serving(names ...string) {
	d.l.t.Helper()
	d.l.holds(names...)
	var members []string
	for _, m := range d.service().Members {
		members = append(members, hostOf(m.Addr))
	}
	if !slices.Equal(members, names) {
		d.l.t.Errorf("IPVS has %v, luavs status %v", names, members)
	}
}

func TestKernelChecksDirectTraffic(t *testing.T) {
	l := newLab(t)
	for name := range web {
		l.start(name)
	}
	d := l.run("../../../../examples/web-nat/policy.lua")
	d.serving("web1", "web2")
	if got := l.askMany(20); got["web1"] == 0 || got["web2"] == 0 || got["web3"] > 0 {
		t.Errorf("both serve: answers came from %v", got)
	}

	l.stop("web1")
	// The kernel has a change by the time that the status shows its cause. A wait would also accept the next resync.
	eventually(t, "web1 is down", func() bool { return d.server(0).State == model.StateDown })
	// It stays at weight 0 for a moment, because the kernel still counts its closed connections.
	if got := l.weightsByHost(); strings.TrimPrefix(got, "web1=0 ") != "web2=1" {
		t.Fatalf("IPVS has %s, want a weight for web2 alone", got)
	}
	d.serving("web2")
	if got := l.askMany(100); got["web2"] != 100 {
		t.Errorf("after the switch answers came from %v, want web2 alone", got)
	}

	l.stop("web2")
	d.serving("web3")
	if got := l.askMany(20); got["web3"] != 20 {
		t.Errorf("no server is left: replies from %v, want only the sorry server", got)
	}

	l.start("web1")
	l.start("web2")
	d.serving("web1", "web2")
	if got := l.askMany(40); got["web1"] == 0 || got["web2"] == 0 || got["web3"] > 0 {
		t.Errorf("both are back: answers came from %v", got)
	}
	d.end()
	if got := fmt.Sprint(l.hosts()); got != "[web1 web2]" {
		t.Errorf("after SIGTERM the kernel holds %s, want all as it was", got)
	}
	l.askMany(5)
}

func TestExtendedKernelPolicyAddsASpareServer(t *testing.T) {
	l := newLab(t)
	for name := range web {
		l.start(name)
	}
	policy := l.policy("dynamic.lua", `
virtual_server "10.10.31.100:80" {
  scheduler = "rr",
  check = check.http { path = "/", every = "1s", timeout = "500ms", rise = 1, fall = 2 },
  real_server "192.168.31.101:80", real_server "192.168.31.102:80",
  policy = function(vs)
    local up = vs:up()
    if #up < 2 then up[#up + 1] = "192.168.31.103:80" end
    return up
  end,
}`)
	d := l.run(policy)
	d.serving("web1", "web2")
	l.stop("web1")
	d.serving("web2", "web3")
	if got := l.askMany(20); got["web2"] == 0 || got["web3"] == 0 {
		t.Errorf("answers came from %v, want web2 and the added web3", got)
	}
	l.start("web1")
	d.serving("web1", "web2")
}

func TestKernelForeignServices(t *testing.T) {
	l := newLab(t)
	l.start("web1")
	l.start("web2")
	l.sh(`ipvsadm -A -t 10.10.31.100:8080 -s sh -p 300
ipvsadm -a -t 10.10.31.100:8080 -r 192.168.31.101:80 -m -w 7
ipvsadm -A -f 9 -s rr`)
	foreign := l.rules()
	path := l.policy("web.lua", policyText(1))
	d := l.run(path)
	d.serving("web1", "web2")
	others := func(when string) {
		t.Helper()
		table := l.rules()
		for line := range strings.Lines(foreign) {
			if !strings.Contains(table, line) {
				t.Errorf("%s: %q is gone from the table:\n%s", when, line, table)
			}
		}
	}
	others("in force")
	l.sh("ipvsadm -e -t %[1]s -r 192.168.31.101:80 -m -w 9; ipvsadm -d -t %[1]s -r 192.168.31.102:80", vipAddr)
	eventually(t, "changes of another program are undone", func() bool {
		table := l.rules()
		return strings.Contains(table, "-r 192.168.31.101:80 -m -w 1\n") && strings.Contains(table, "-r 192.168.31.102:80 -m -w 1\n")
	})
	others("another program changed our service")

	// A reload by the watch, then one by SIGHUP.
	l.policy("web.lua", policyText(5))
	eventually(t, "the new weight is in the kernel", func() bool {
		return strings.Contains(l.rules(), "-r 192.168.31.101:80 -m -w 5")
	})
	others("reloaded")
	loads := func() uint64 {
		status, err := d.status()
		if err != nil {
			t.Fatal(err)
		}
		return status.Policies[0].Stats.Loads
	}
	before := loads()
	d.cmd.Process.Signal(syscall.SIGHUP)
	eventually(t, "SIGHUP reloads", func() bool { return loads() > before })
	others("after SIGHUP")
	d.end()
	others("after the end")
}

func TestExtendedKernelBrokenPolicyChangesNothing(t *testing.T) {
	l := newLab(t)
	l.start("web1")
	l.start("web2")
	broken := l.policy("broken.lua", strings.Replace(policyText(1), "},", ",", 1))
	out, err := luavs("run", "--state", "none", "--listen", filepath.Join(l.dir, "broken.sock"), broken).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "broken.lua:") {
		t.Errorf("luavs run on a broken policy: %v\n%s", err, out)
	}
	if table := l.rules(); table != "" {
		t.Errorf("a broken policy changed the kernel:\n%s", table)
	}

	path := l.policy("web.lua", policyText(1))
	d := l.run(path)
	d.serving("web1", "web2")
	before := l.rules()
	l.policy("web.lua", strings.Replace(policyText(9), "},", ",", 1))
	eventually(t, "the mistake is in the status", func() bool {
		status, err := d.status()
		return err == nil && len(status.Problems) == 1 && strings.Contains(status.Problems[0], "web.lua:")
	})
	if after := l.rules(); after != before {
		t.Errorf("a broken reload changed the kernel from\n%s\nto\n%s", before, after)
	}
	l.stop("web2")
	d.serving("web1") // the old policy is still at work
	l.policy("web.lua", policyText(9))
	eventually(t, "the mended policy is in force", func() bool {
		return strings.Contains(l.rules(), "-w 9")
	})
}

// policyText returns a policy for both web servers, with a weight for the first. A dead server is
// removed soon, and a slow one stays.
func policyText(weight int) string {
	return fmt.Sprintf(`
virtual_server "10.10.31.100:80" {
  scheduler = "wrr",
  check = check.http { path = "/", every = "1s", timeout = "1s", rise = 1, fall = { 2, timeout = 20 } },
  real_server "192.168.31.101:80" { weight = %d },
  real_server "192.168.31.102:80" { weight = 1 },
}`, weight)
}
