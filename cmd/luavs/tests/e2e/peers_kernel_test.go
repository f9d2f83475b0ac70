//go:build kernel

package e2e

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"testing"

	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/registrytest"
)

// newSharingPair starts the pair of the failover guide, with servers that count their requests, checks that notice each
// restart, and a notifier that writes to the log.
func newSharingPair(t *testing.T) (*pair, *rollLab) {
	p := newPair(t, "10.0.0.1")
	p.addServers()
	l := &rollLab{lab: p.lab, names: []string{"web1", "web2"}, running: map[string]*lossServer{}}
	l.onStop = func(registrytest.Server) { p.awaitAlerts() }
	for _, name := range l.names {
		l.running[name] = l.lossServer(name, rolledPort, false)
	}
	_, failover, _ := strings.Cut(p.withSecret(doctest.Snippet(t, failoverPage, "vrrp-policy")), "\n\n")
	p.policy("web.lua", fmt.Sprintf(`local web = virtual_server "10.0.0.1:%[1]d" { name = "www", scheduler = "rr",
  check = check.http { port = %[2]d, every = "150ms", timeout = "10s", rise = 1, fall = 1 },
  real_server "192.168.0.1:%[1]d" { name = "web1" }, real_server "192.168.0.2:%[1]d" { name = "web2" },
}
notify.call { gather = "1s", pause = "1s", function(m) print("ALERT " .. json.encode(m)) end }
`, rolledPort, healthPort)+failover)
	p.bootBoth()
	for _, d := range p.lb {
		d.says(" is in sync", "status")
	}
	return p, l
}

// awaitAlerts waits until both directors have run so many checks that they would have reported a failure.
func (p *pair) awaitAlerts() {
	for _, d := range p.lb {
		d.luavs.awaitChecks(10)
	}
}

// alerts returns the messages of both directors that contain a text.
func (p *pair) alerts(text string) (all []string) {
	for _, d := range p.lb {
		for line := range strings.Lines(d.luavs.logged()) {
			if strings.Contains(line, "ALERT") && strings.Contains(line, text) {
				all = append(all, line)
			}
		}
	}
	return all
}

func TestExtendedKernelPeersShareRollsAndDrains(t *testing.T) {
	p, l := newSharingPair(t)
	master, backup := p.roles()
	vip := netip.AddrPortFrom(p.vip, rolledPort)

	clients := l.arrive(vip, rollClients, 1)
	deployed, output, err := l.roll(clients, false, "1m", "--listen", backup.luavs.socket)
	if err != nil || !slices.Equal(deployed, l.names) {
		t.Fatalf("a roll on the backup: %v, deployed to %v\n%s", err, deployed, output)
	}
	eventually(t, "the last server gets clients", func() bool { return l.running["web2"].served.Load() > 0 })
	expectNoLoss(t, "a roll on the backup", clients)
	p.awaitAlerts()
	p.awaitAlerts()
	if alerts := p.alerts(`\"kind\":\"problem`); len(alerts) > 0 {
		t.Errorf("a good roll has sent %q", alerts)
	}

	clients = l.arrive(vip, rollClients, 2)
	master.says("exit 0", "drain", "web1", "--wait-cluster", "--deadline", "1s")
	drained, other := l.running["web1"], l.running["web2"]
	before := drained.served.Load()
	master.cut("outer")
	master.cut("inner")
	master.signal(syscall.SIGKILL)
	eventually(t, "the backup takes over", backup.holds)
	atTakeover := other.served.Load()
	eventually(t, "the backup serves", func() bool { return other.served.Load() > atTakeover+rollRate })
	clients.stop()
	if got := drained.served.Load() - before; got > 0 {
		t.Errorf("the drained server got %d requests", got)
	}
	backup.says("its peer "+master.name+" at 10.0.0.", "status")
	backup.says("cannot be reached", "status")
	backup.says("a peer is unreachable", "resume", "web1")

	other.fail(serverKilled)
	eventually(t, "a real failure is reported", func() bool { return len(p.alerts(`\"kind\":\"problem\",\"name\":\"server-down`)) > 0 })
}
