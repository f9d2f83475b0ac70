//go:build kernel

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"luavs/checks/servertest"
	"luavs/cmd/luavs/internal/diagnosis"
)

// diagnosisDelay is the time in which traffic reaches the kernel's counters, the engine and the diagnosis.
const diagnosisDelay = 15 * time.Second

// output runs a command of luavs against the daemon, and returns its output and exit code.
func (d *daemon) output(args ...string) string {
	var out strings.Builder
	code := run(append(args, "--listen", d.socket), &out, &out)
	return fmt.Sprint(&out, "exit ", code)
}

// expectOutput checks how often the output of a command has a text.
func (d *daemon) expectOutput(times int, text string, args ...string) {
	d.l.t.Helper()
	if out := d.output(args...); strings.Count(out, text) != times {
		d.l.t.Errorf("luavs %v: want %q %d times in\n%s", args, text, times, out)
	}
}

// awaitEvents waits until the event history has a text so many times. It follows the status by some seconds.
func (d *daemon) awaitEvents(times int, text string) {
	d.l.t.Helper()
	servertest.Await(d.l.t, func() error {
		out := d.output("events")
		return servertest.Want(strings.Count(out, text) == times, "want %q %d times in\n%s", text, times, out)
	})
}

// expectNoAlarm lets the daemon evaluate the traffic so far, and checks that it has never found a problem.
func (d *daemon) expectNoAlarm() {
	d.l.t.Helper()
	<-time.After(diagnosisDelay)
	d.expectOutput(0, "the director has a problem", "events")
	if strings.Contains(d.logged(), "cannot diagnose") {
		d.l.t.Error("the diagnosis has failed")
	}
}

// awaitProblems waits until the daemon has exactly these problems, and returns them.
func (d *daemon) awaitProblems(within time.Duration, want ...diagnosis.Name) (found []diagnosis.Finding) {
	d.l.t.Helper()
	eventually(d.l.t, within, fmt.Sprint("the problems are ", want), func() bool {
		status, err := d.status()
		found = slices.DeleteFunc(status.Findings, func(f diagnosis.Finding) bool { return !f.IsProblem() })
		return err == nil && slices.EqualFunc(found, want, func(f diagnosis.Finding, name diagnosis.Name) bool { return f.Name == name })
	})
	return found
}

// expectConnections makes three concurrent connections from a host, and checks whether they succeed.
func (l *lab) expectConnections(from, to string, succeed bool) {
	l.expectConnectionsWith(l.dialWith(from, &net.Dialer{Timeout: clientPatience + time.Second}), to, succeed)
}

// expectClientsFail does the same from two addresses of a host, since one failing client is no evidence of a fault.
func (l *lab) expectClientsFail(from, to string) {
	second := map[string]string{"client": "10.10.31.2/24", "web2": "192.168.31.202/24"}[from]
	if strings.HasPrefix(to, "[") {
		second = "fd00:10::2/64 nodad preferred_lft 0"
	}
	l.sh("ip -n %s addr replace dev eth0 %s", from, second)
	ip, _, _ := strings.Cut(second, "/")
	dialer := &net.Dialer{Timeout: clientPatience + time.Second, LocalAddr: &net.TCPAddr{IP: net.ParseIP(ip)}}
	var clients sync.WaitGroup
	dial := l.dialWith(from, dialer)
	clients.Go(func() { l.expectConnectionsWith(dial, to, false) })
	l.expectConnections(from, to, false)
	clients.Wait()
}

func (l *lab) expectConnectionsWith(dial func(context.Context, string, string) (net.Conn, error), to string, succeed bool) {
	var clients sync.WaitGroup
	for range 3 {
		clients.Go(func() {
			c, err := dial(context.Background(), "tcp", to)
			if err == nil {
				c.Close()
			}
			if succeed != (err == nil) {
				l.t.Errorf("to %s: want success %v, got the error %v", to, succeed, err)
			}
		})
	}
	clients.Wait()
}

// TestKernelFindingsReachOperators runs the daemon with the user and the capabilities of the unit.
func TestKernelFindingsReachOperators(t *testing.T) {
	l := newLab(t)
	l.start("web1")
	l.sh("echo 0 >/proc/sys/net/ipv4/ip_forward")
	const policy = `virtual_server "10.10.31.100:80" { name = "shop", check = check.tcp {}, real_server "192.168.31.101:80" }
		virtual_server "10.99.0.1:80" { forward = "dr", scheduler = "sh", real_server "192.168.31.101:80" { weight = 300 }, real_server "192.168.31.102:80" }
		virtual_server "10.10.31.100:81" { name = "hushed", silence = "forwarding-off", real_server "192.168.31.101:80" }
		notify.call { gather = "1s", pause = "1s", function(m) print("notified: " .. m.subject) end }`
	home, d := l.runWithoutRoot(policy, "+net_admin,+net_raw", "--silence", "vip-missing")
	expectNotified := func(times int, subject string) {
		t.Helper()
		<-time.After(diagnosisDelay)
		if got := strings.Count(d.logged(), "notified: "+subject); got != times {
			t.Errorf("%d notifications begin with %q, want %d", got, subject, times)
		}
	}
	d.awaitProblems(time.Minute, diagnosis.ForwardingOff)
	l.expectConnections("client", vipAddr, false)
	d.expectOutput(1, "Clients of shop are affected.", "status")
	d.expectOutput(1, "sysctl -w net.ipv4.ip_forward=1", "status", "--trouble")
	d.expectOutput(1, `luavs_finding{name="forwarding-off",severity="problem"} 1`, "status", "--metrics")
	d.expectOutput(1, `luavs_verdict{condition="bad"} 1`, "status", "--metrics")
	for _, command := range [][]string{{"status"}, {"doctor", "--passive"}} {
		d.expectOutput(1, "HINT sh-weights", command...)
		d.expectOutput(0, "vip-missing", command...)
	}
	d.expectOutput(0, "sh-weights", "doctor", "--passive", "--silence", "sh-weights")
	d.expectOutput(1, "want the name of a finding", "doctor", "--silence", "sh-weight")
	d.expectOutput(1, "exit 0", "fit")
	d.expectOutput(1, "exit 0", "fit", "shop")
	expectNotified(1, "Clients of shop are affected: forwarding-off")

	path := filepath.Join(home, "policy.lua")
	if err := os.WriteFile(path, []byte(policy+" -- changed"), 0o644); err != nil {
		t.Fatal(err)
	}
	d.expectOutput(1, "exit 0", "reload")
	expectNotified(1, "")
	d.end()
	again := luavs()
	again.Path, again.Args = d.cmd.Path, d.cmd.Args
	d = l.watch(again, d.socket)
	expectNotified(0, "")
	d.expectOutput(1, "has a problem: forwarding-off", "events")

	l.sh("echo 1 >/proc/sys/net/ipv4/ip_forward")
	d.awaitProblems(time.Minute)
	expectNotified(1, "Resolved: forwarding-off")
	d.awaitEvents(1, "no longer shows a problem: forwarding-off")

	l.sh("ip -n web1 route del default")
	l.expectClientsFail("client", vipAddr)
	d.awaitProblems(time.Minute, diagnosis.NATReturnPath)
	d.expectOutput(1, "PROBLEM nat-return-path", "doctor", "--passive", path)
	d.expectOutput(1, "PROBLEM server-gateway", "doctor", path)
	d.expectOutput(0, "nat-return-path", "doctor", path) // the cause explains it
	l.sh("ip -n web1 route add default via 192.168.31.1")
	d.awaitProblems(diagnosis.FaultLifetime + diagnosisDelay) // without any client
	d.expectOutput(1, "All is well", "status")
}

// TestKernelFindingsThatNeedAFollowUp takes away a VIP and a firewall rule while the daemon runs as it does in the unit.
func TestKernelFindingsThatNeedAFollowUp(t *testing.T) {
	l := newLab(t)
	const markPackets = "iptables-legacy -t mangle -A PREROUTING -d 10.10.31.100 -p tcp --dport 81 -j MARK --set-mark 7"
	l.sh("ip addr add 10.10.31.99/32 dev to-client; " + markPackets)
	t.Cleanup(func() { l.sh("iptables-legacy -t mangle -F") })
	_, d := l.runWithoutRoot(`virtual_server "10.10.31.99:80" { real_server "192.168.31.101:80" }
		virtual_server { fwmark = 7, real_server "192.168.31.101:80" }`, "+net_admin,+net_raw")

	l.sh("ip addr del 10.10.31.99/32 dev to-client")
	<-time.After(3 * time.Second) // as long as a failover of keepalived takes
	l.sh("ip -n client addr add 10.10.31.99/32 dev eth0")
	<-time.After(diagnosisDelay)
	d.expectNoAlarm()

	l.sh("ip -n client addr del 10.10.31.99/32 dev eth0; iptables-legacy -t mangle -F")
	d.awaitProblems(2*time.Minute, diagnosis.MarkNotSet, diagnosis.VIPMissing)
	l.sh("ip addr add 10.10.31.99/32 dev to-client; " + markPackets)
	d.awaitProblems(2 * time.Minute)
}

const trafficPolicy = `
virtual_server "10.10.31.100:80" { real_server "192.168.31.101:80" }
virtual_server "[fd00:10::100]:80" { real_server "[fd00:31::101]:80" }
virtual_server "10.10.31.102:80" { forward = "dr", real_server "192.168.31.102:80" }
virtual_server "10.10.31.103:80" { forward = "tunnel", real_server "192.168.31.103:80" }
virtual_server "10.10.31.100:514" { protocol = "udp", real_server "192.168.31.101:514" }
virtual_server { fwmark = 7, real_server "192.168.31.101:0" }`

// trafficLab sets up the director for trafficPolicy.
func trafficLab(t *testing.T) *lab {
	l := pathLab(t)
	l.start("web3")
	l.program("iptables", `exec iptables-legacy "$@"`) // User Mode Linux has no nftables for IPv4
	t.Setenv("PATH", l.dir+":"+os.Getenv("PATH"))
	l.ip("", `addr add 10.10.31.102/32 dev to-client
addr add 10.10.31.103/32 dev to-client
addr add 10.10.31.107/32 dev to-client
addr add fd00:10::100/64 dev to-client nodad
addr add fd00:31::1/64 dev inner nodad`)
	l.sh(`ip -n client addr add fd00:10::1/64 dev eth0 nodad
ip -n web1 addr add fd00:31::101/64 dev eth0 nodad
for host in web2 web3; do ip netns exec $host sysctl -qw net.ipv4.ip_forward=0; done
echo 1 >/proc/sys/net/ipv6/conf/all/forwarding
iptables -t mangle -A PREROUTING -d 10.10.31.107 -p tcp --dport 80 -j MARK --set-mark 7
iptables -t mangle -A PREROUTING -d 10.10.31.107 -p udp -j MARK --set-mark 7`)
	t.Cleanup(func() {
		l.sh("iptables -t mangle -F; iptables -t nat -F; sysctl -qw net.ipv4.vs.conntrack=0 net.ipv6.conf.all.forwarding=0")
	})
	return l
}

// TestKernelFindingsFromTraffic repairs a network with the printed commands. Harmless traffic then raises nothing.
func TestKernelFindingsFromTraffic(t *testing.T) {
	l := trafficLab(t)
	d := l.run(l.policy("web.lua", trafficPolicy))
	d.expectNoAlarm() // an idle site
	cases := []struct {
		from, to, fixOn, damage string
		want, cause             diagnosis.Name // the doctor finds the cause, if the daemon has no fix
		server                  string
		advised                 bool
	}{
		{from: "client", to: "10.10.31.107:80", fixOn: "web1", damage: "ip -n web1 route del default", want: diagnosis.NATReturnPath, cause: diagnosis.ServerGateway, server: "192.168.31.101"},
		{from: "client", to: "[fd00:10::100]:80", fixOn: "web1", want: diagnosis.NATReturnPath, cause: diagnosis.ServerGateway, server: "fd00:31::101"},
		{from: "client", to: "10.10.31.102:80", fixOn: "web2", want: diagnosis.HandshakesIncomplete},
		{from: "client", to: "10.10.31.103:80", fixOn: "web3", want: diagnosis.HandshakesIncomplete},
		{from: "web2", to: vipAddr, want: diagnosis.ClientInServerSubnet, advised: true, cause: diagnosis.SNATUntracked},
	}
	for _, c := range cases {
		l.sh("%s", c.damage)
		l.expectClientsFail(c.from, c.to)
		found := d.awaitProblems(time.Minute, c.want)[0]
		if c.advised {
			_, command, _ := strings.Cut(found.Advice, ": ")
			l.sh("%s", command)
		}
		if found.Fix == nil {
			found = d.doctorFinding(c.cause, c.server)
		}
		fix := l.program("fix", "set -e\n"+strings.Join(found.Fix, "\n"))
		if c.fixOn != "" {
			fix = "ip netns exec " + c.fixOn + " " + fix
		}
		l.sh("%s", fix)
		l.expectConnections(c.from, c.to, true)
		d.awaitProblems(time.Minute)
	}

	<-time.After(2 * time.Minute) // until no entry shows that clients were served
	for _, c := range cases {
		l.scan(c.from, c.to)
	}
	l.sendOneWay("10.10.31.100:514")
	l.sendOneWay("10.10.31.107:514")
	if table := l.sh("cat /proc/net/ip_vs_conn"); strings.Count(table, "SYN_RECV") < len(cases) || !strings.Contains(table, "UDP") {
		t.Fatalf("want half-open and UDP connections in\n%s", table)
	}
	<-time.After(2 * diagnosisDelay)
	d.awaitEvents(len(cases), "the director has a problem")
	d.expectOutput(1, "All is well", "status")
}

// doctorFinding returns the finding of luavs doctor with a name, whose fix is for a server or the director.
func (d *daemon) doctorFinding(name diagnosis.Name, fixOn string) diagnosis.Finding {
	d.l.t.Helper()
	out := d.output("doctor", "--json")
	var report struct{ Findings []diagnosis.Finding }
	err := json.NewDecoder(strings.NewReader(out)).Decode(&report)
	i := slices.IndexFunc(report.Findings, func(f diagnosis.Finding) bool { return f.Name == name && f.FixOn == fixOn })
	if i < 0 {
		d.l.t.Fatalf("want %s, got (%v) %s", name, err, out)
	}
	return report.Findings[i]
}

// scan leaves half-open connections, as a port scanner does: it answers the SYN-ACK with a reset.
func (l *lab) scan(from, to string) {
	withholdACK := func(_, _ string, c syscall.RawConn) error {
		return c.Control(func(fd uintptr) {
			syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_DEFER_ACCEPT, 1)
			syscall.SetsockoptLinger(int(fd), syscall.SOL_SOCKET, syscall.SO_LINGER, &syscall.Linger{Onoff: 1})
		})
	}
	dial := l.dialWith(from, &net.Dialer{Timeout: soon, Control: withholdACK})
	for range 10 {
		c, err := dial(l.t.Context(), "tcp", to)
		if err != nil {
			l.t.Fatal(err)
		}
		c.Close()
	}
}

// sendOneWay sends datagrams of the size of a SYN, which get no response.
func (l *lab) sendOneWay(to string) {
	var sink net.PacketConn
	var err error
	if failed := l.threadsOf("web1")(func() { sink, err = net.ListenPacket("udp", ":514") }); failed != nil || err != nil {
		l.t.Fatal(failed, err)
	}
	defer sink.Close()
	sink.SetDeadline(time.Now().Add(soon))
	c, err := l.dialFrom("client")(l.t.Context(), "udp", to)
	if err != nil {
		l.t.Fatal(err)
	}
	defer c.Close()
	for range 5 {
		payload := make([]byte, 32)
		c.Write(payload)
		if _, _, err := sink.ReadFrom(payload); err != nil {
			l.t.Fatal(err)
		}
	}
}
