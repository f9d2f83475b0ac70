//go:build kernel

package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// TestExtendedKernelHashOrderIsRestoredWithoutCuttingConnections lets the lowest address return while the highest
// has a connection.
func TestExtendedKernelHashOrderIsRestoredWithoutCuttingConnections(t *testing.T) {
	l := crowdLab(t)
	l.sh("ipvsadm -C; sysctl -qw net.ipv4.vs.expire_nodest_conn=1")
	d := l.run(l.policy("web.lua", fmt.Sprintf(crowdPolicy, `scheduler = "sh", scheduler_flags = { "sh-port", "sh-fallback" },`)))
	d.serving("web1", "web2", "web3")
	listed := func() string { return l.sh("ipvsadm -Ln --nosort | grep -o '192[0-9.]*'") }
	reported := func() bool {
		s, err := d.status()
		return err == nil && strings.Contains(s.Policies[0].Services[0].Hint, "hash order")
	}
	atStart := listed()
	visitors := l.visitors(1, "web3")

	l.stop("web1")
	l.holds("web2", "web3")
	l.start("web1")
	eventually(t, "the status reports the order", reported)
	l.stay(visitors...)
	if listed() == atStart {
		t.Error("servers with connections were moved")
	}

	l.sh("sysctl -qw net.ipv4.vs.expire_nodest_conn=0")
	eventually(t, "the order is as at the start", func() bool { return listed() == atStart && !reported() })
	l.stay(visitors...)
}
