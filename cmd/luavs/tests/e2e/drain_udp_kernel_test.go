//go:build kernel

package e2e

import (
	"net"
	"strings"
	"testing"
	"time"
)

// answerDatagrams makes a host reply to each datagram on port 53 with its name.
func (l *lab) answerDatagrams(name string) {
	l.t.Helper()
	var socket net.PacketConn
	var err error
	failed := l.threadsOf(name)(func() { socket, err = net.ListenPacket("udp4", ipOf(name)+":53") })
	if failed != nil || err != nil {
		l.t.Fatal(failed, err)
	}
	ended := make(chan struct{})
	l.t.Cleanup(func() { socket.Close(); <-ended })
	go func() {
		defer close(ended)
		buffer := make([]byte, 512)
		for {
			_, from, err := socket.ReadFrom(buffer)
			if err != nil {
				return
			}
			socket.WriteTo([]byte(name), from)
		}
	}()
}

// flow returns a client socket that has sent a datagram to the virtual server.
func (l *lab) flow() net.Conn {
	l.t.Helper()
	c, err := l.dialFrom("client")(l.t.Context(), "udp4", "10.10.31.100:53")
	if err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(func() { c.Close() })
	return c
}

// flowTo returns a client socket that a host answers. They take turns.
func (l *lab) flowTo(name string) net.Conn {
	l.t.Helper()
	for range 10 {
		if c := l.flow(); exchange(l.t, c) == name {
			return c
		}
	}
	l.t.Fatalf("%s never answered", name)
	return nil
}

// exchange sends a datagram. It returns the name in the reply, or an empty string if there is
// none within clientTimeout.
func exchange(t *testing.T, c net.Conn) string {
	t.Helper()
	if err := c.SetDeadline(time.Now().Add(clientTimeout)); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Write([]byte("who?")); err != nil {
		t.Fatal(err)
	}
	buffer := make([]byte, 512)
	n, err := c.Read(buffer)
	if err != nil {
		return ""
	}
	return string(buffer[:n])
}

func TestKernelDrainOfUDP(t *testing.T) {
	l := newLab(t)
	l.answerDatagrams("web1")
	l.answerDatagrams("web2")
	const both = `
virtual_server "10.10.31.100:53" {
  protocol = "udp", scheduler = "rr",
  real_server "192.168.31.101:53",
  real_server "192.168.31.102:53",
}`
	d := l.run(l.policy("dns.lua", both))
	has := func(name string) bool { return strings.Contains(l.rules(), "-r "+ipOf(name)+":53 ") }
	eventually(t, "IPVS has both servers", func() bool { return has("web1") && has("web2") })
	known := l.flowTo("web1")

	// Its flow is as fresh as can be, and an order has a minute to spare.
	const hint = "net.ipv4.vs.expire_nodest_conn=1"
	if said := d.order("drain", "192.168.31.101:53", "--deadline", "1m"); !strings.Contains(said, hint) {
		t.Errorf("luavs drain said %q, want also %q", said, hint)
	}
	if has("web1") {
		t.Error("the server is still in IPVS")
	}
	for range 20 {
		if name := exchange(t, l.flow()); name != "web2" {
			t.Errorf("%q answered a new client, want web2", name)
		}
	}
	if name := exchange(t, known); name != "" {
		t.Errorf("%q replied to the known client; the kernel should drop datagrams to a removed server", name)
	}
	hinted := func() bool { return strings.Contains(d.service().Hint, hint) }
	if !hinted() {
		t.Error("the status does not say so")
	}
	l.sh("sysctl -qw net.ipv4.vs.expire_nodest_conn=1")
	if name := exchange(t, known); name != "web2" {
		t.Errorf("with the sysctl %q replied to the known client, want web2", name)
	}
	eventually(t, "the status says so no more", func() bool { return !hinted() })
	d.order("resume", "192.168.31.101:53")
	eventually(t, "web1 is back", func() bool { return has("web1") })

	// So it is when the server is taken out of the policy.
	l.policy("dns.lua", strings.Replace(both, `real_server "192.168.31.101:53",`, "", 1))
	eventually(t, "web1 is removed", func() bool { return !has("web1") })
	if name := exchange(t, l.flow()); name != "web2" {
		t.Errorf("%q answered a new client, want web2", name)
	}
}

// TestKernelUDPLeavesADeadServer has a policy that keeps servers that are down with weight 0: a client
// that keeps its port would send to such a server for good.
func TestKernelUDPLeavesADeadServer(t *testing.T) {
	l := newLab(t)
	l.sh("sysctl -qw net.ipv4.vs.expire_nodest_conn=1")
	l.answerDatagrams("web1")
	l.answerDatagrams("web2")
	d := l.run(l.policy("dns.lua", `
virtual_server "10.10.31.100:53" {
  protocol = "udp", scheduler = "rr", check = check.ttl { ttl = "10m" }, policy = policy.standard { on_down = "zero" },
  real_server "192.168.31.101:53", real_server "192.168.31.102:53",
}`))
	d.order("report", "192.168.31.101:53", "pass")
	d.order("report", "192.168.31.102:53", "pass")
	eventually(t, "both are in the table", func() bool { return strings.Count(l.rules(), "-w 1") == 2 })
	known := l.flowTo("web1")
	d.order("report", "192.168.31.101:53", "fail", "it is dead")
	eventually(t, "web2 answers the known client", func() bool { return exchange(t, known) == "web2" })
}
