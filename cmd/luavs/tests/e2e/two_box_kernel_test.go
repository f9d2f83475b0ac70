//go:build kernel

package e2e

import (
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"luavs/internal/testkit/doctest"
)

// TestExtendedKernelDirectorsAreRealServers sets up two hosts as docs/how-to/network.md says. No request may bounce
// between them, whichever is master.
func TestExtendedKernelDirectorsAreRealServers(t *testing.T) {
	const page = "how-to/network.md"
	p := newPair(t, "10.0.0.1")
	p.lab.client = &http.Client{Timeout: clientTimeout, Transport: &http.Transport{DisableKeepAlives: true, DialContext: p.dialFrom("client")}}
	p.ip("-n client", "addr add fd00::9/64 dev eth0 nodad")
	for i, d := range p.lb {
		p.sh("ip netns exec %s sh -ec '%s'", d.name, doctest.Snippet(t, page, "two-box-host"))
		p.sh("ip netns exec %s sysctl -qw net.ipv4.vs.expire_nodest_conn=1", d.name)
		p.ip("-n "+d.name, "addr add fd00::%d/64 dev eth0 nodad\naddr add fd00::1/128 dev lo nodad", i+2)
		p.start(d.name)
	}
	// With wlc, one half-open probe of the doctor would send all requests to the other server.
	recipe := strings.Replace(doctest.Snippet(t, page, "two-box-policy"), `forward = "dr",`, `forward = "dr", scheduler = "rr",`, 1)
	p.policy("site.lua", recipe+`
		virtual_server "[fd00::1]:80" {
			forward = "dr", scheduler = "mh", scheduler_flags = "mh-port", real_server "[fd00::2]:80", real_server "[fd00::3]:80",
		}
		vrrp "six" { interface = "eth0", id = 52, addresses = { "fd00::1" }, peers = { "fd00::2", "fd00::3" } }`)
	expectBalanced := func(when string) {
		t.Helper()
		const requests = 24
		for _, vip := range []string{"10.0.0.1:80", "[fd00::1]:80"} {
			answered := map[string]bool{}
			for range requests {
				name, err := p.askAt(vip)
				if err != nil {
					t.Fatalf("%s: %v\n%s", when, err, p.sh("for host in lb1 lb2; do ip netns exec $host ipvsadm -Ln; done"))
				}
				answered[name] = true
			}
			if len(answered) != len(p.lb) {
				t.Errorf("%s: only %v answered at %s", when, answered, vip)
			}
		}
	}
	awaitPinned := func(d *director, services int) {
		t.Helper()
		eventually(t, d.name+" has its role", func() bool {
			return strings.Count(d.command("status"), "VRRP backup: the master balances") == services
		})
	}
	awaitMaster := func(d *director) {
		t.Helper()
		eventually(t, d.name+" is master", func() bool { return strings.Count(d.command("status", "--json"), `"state": "master"`) == 2 })
		awaitPinned(d, 0)
	}

	misleading := regexp.MustCompile("directors-loop|backup-only|server-answers-arp|server-ignores-vip")
	first, second := p.lb[0], p.lb[1]
	first.boot()
	awaitMaster(first)
	second.boot()
	awaitPinned(second, 2)
	expectBalanced("at first")
	for _, d := range p.lb {
		out, err := luavsOn(d.name, "doctor", "--listen", filepath.Join(p.dir, d.name+".sock")).CombinedOutput()
		if text := string(out); err != nil || misleading.MatchString(text) {
			t.Errorf("luavs doctor on %s raises a false alarm: %v\n%s", d.name, err, out)
		}
		d.luavs.expectNoAlarm()
	}

	first.signal(syscall.SIGTERM)
	awaitMaster(second)
	expectBalanced("while the former master is stopped")

	first.boot()
	awaitPinned(first, 2)
	second.says("exit 0", "yield", "web")
	second.says("exit 0", "yield", "six")
	awaitMaster(first)
	awaitPinned(second, 2)
	expectBalanced("after the failback")
}
