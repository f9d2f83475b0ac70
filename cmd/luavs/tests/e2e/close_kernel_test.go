//go:build kernel

package e2e

import (
	"fmt"
	"strings"
	"testing"
)

func TestKernelClosureMovesStickyClients(t *testing.T) {
	l := crowdLab(t)
	l.join("sorry")
	l.start("sorry")
	d := l.run(l.policy("web.lua", fmt.Sprintf(crowdPolicy, `scheduler = "rr", persistence = 300,
  policy = policy.standard { sorry_server = "192.168.31.109:80" },`)))
	d.serving("web1", "web2", "web3")
	l.askAll("the site is open")

	d.order("close", "10.10.31.100", "--for", "1h", "--deadline", "0s", "--wait")
	if got := l.askAll("the site is closed"); got["sorry"] != crowdSize {
		t.Errorf("answers came from %v, want the sorry server", got)
	}

	d.order("reopen", "10.10.31.100", "--wait")
	l.holds("web1", "web2", "web3")
	if got := l.askAll("the site is reopened"); got["sorry"] > 0 {
		t.Errorf("answers came from %v, want none from the sorry server", got)
	}
}

func TestKernelClosureOfUDP(t *testing.T) {
	l := newLab(t)
	l.answerDatagrams("web1")
	l.answerDatagrams("web2")
	l.sh("sysctl -qw net.ipv4.vs.expire_nodest_conn=1")
	d := l.run(l.policy("dns.lua", `
virtual_server "10.10.31.100:53" {
  name = "dns", protocol = "udp", scheduler = "rr",
  real_server "192.168.31.101:53",
  policy = policy.standard { sorry_server = "192.168.31.102:53" },
}`))
	eventually(t, "IPVS has the server", func() bool { return strings.Contains(l.rules(), "-r "+ipOf("web1")+":53 ") })
	known := l.flowTo("web1")

	d.order("close", "dns", "--for", "1h", "--wait")
	if got := exchange(t, l.flow()); got != "web2" {
		t.Errorf("a new flow was answered by %q, want the sorry server", got)
	}
	eventually(t, "the known flow reaches the sorry server", func() bool { return exchange(t, known) == "web2" })

	d.order("reopen", "dns", "--wait")
	eventually(t, "the known flow returns", func() bool { return exchange(t, known) == "web1" })
}
