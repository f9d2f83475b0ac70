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

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/doctor"
	"luavs/engine/model/history"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// awaitDiagnosis waits until the traffic so far has reached the kernel's counters, the engine and the diagnosis. Each
// of the three takes it up at least as often as the daemon resyncs.
func (d *daemon) awaitDiagnosis() {
	d.l.t.Helper()
	d.awaitResyncs(3)
}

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

// findingEvents returns the names of the findings in the event history that have a kind: Problem for their beginning,
// or Cleared for their end.
func (d *daemon) findingEvents(kind history.Kind) (names []doctor.Name) {
	d.l.t.Helper()
	found, err := api.NewClient(d.socket).History(d.l.t.Context(), history.Query{})
	if err != nil {
		d.l.t.Fatal(err)
	}
	for _, entry := range found.Entries {
		if entry.Kind == kind && isAboutTheDirector(entry) {
			name, _, _ := strings.Cut(entry.Reason, ":")
			names = append(names, doctor.Name(name))
		}
	}
	return names
}

func isAboutTheDirector(entry history.Entry) bool {
	return entry.Policy == "the director" // which stands for no policy
}

// awaitEvents waits until the event history has exactly these findings with a kind. It follows the status by some
// seconds.
func (d *daemon) awaitEvents(kind history.Kind, want ...doctor.Name) {
	d.l.t.Helper()
	servertest.Await(d.l.t, func() error {
		got := d.findingEvents(kind)
		return servertest.Want(slices.Equal(got, want), "the events of kind %s are %v, want %v", kind, got, want)
	})
}

// expectNoAlarm lets the daemon evaluate the traffic so far, and checks that it has never found a problem.
func (d *daemon) expectNoAlarm() {
	d.l.t.Helper()
	d.awaitDiagnosis()
	if alarms := d.findingEvents(history.Problem); len(alarms) > 0 {
		d.l.t.Errorf("false alarms: %v", alarms)
	}
	if strings.Contains(d.logged(), "cannot diagnose") {
		d.l.t.Error("the diagnosis has failed")
	}
}

// awaitProblems waits until the daemon has exactly these problems, and returns them.
func (d *daemon) awaitProblems(want ...doctor.Name) (found []doctor.Finding) {
	d.l.t.Helper()
	eventually(d.l.t, fmt.Sprint("the problems are ", want), func() bool {
		status, err := d.status()
		found = slices.DeleteFunc(status.Findings, func(f doctor.Finding) bool { return !f.IsProblem() })
		return err == nil && slices.EqualFunc(found, want, func(f doctor.Finding, name doctor.Name) bool { return f.Name == name })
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

// TestExtendedKernelFindingsReachOperators runs the daemon with the user and the capabilities of the unit.
func TestExtendedKernelFindingsReachOperators(t *testing.T) {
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
		count := func() int { return strings.Count(d.logged(), "notified: "+subject) }
		eventually(t, "a notification begins with "+subject, func() bool { return count() >= times })
		d.awaitDiagnosis()
		if got := count(); got != times {
			t.Errorf("%d notifications begin with %q, want %d", got, subject, times)
		}
	}
	d.awaitProblems(doctor.ForwardingOff)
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
	d.awaitEvents(history.Problem, doctor.ForwardingOff)

	l.sh("echo 1 >/proc/sys/net/ipv4/ip_forward")
	d.awaitProblems()
	expectNotified(1, "Resolved: forwarding-off")
	d.awaitEvents(history.Cleared, doctor.ForwardingOff)

	l.sh("ip -n web1 route del default")
	l.expectClientsFail("client", vipAddr)
	d.awaitProblems(doctor.NATReturnPath)
	d.expectOutput(1, "PROBLEM nat-return-path", "doctor", "--passive", path)
	d.expectOutput(1, "PROBLEM server-gateway", "doctor", path)
	d.expectOutput(0, "nat-return-path", "doctor", path) // the cause explains it
	l.sh("ip -n web1 route add default via 192.168.31.1")
	d.awaitProblems() // without any client
	d.expectOutput(1, "All is well", "status")
}

// TestExtendedKernelFindingsThatNeedAFollowUp takes away a VIP and a firewall rule while the daemon runs as it does in
// the unit.
func TestExtendedKernelFindingsThatNeedAFollowUp(t *testing.T) {
	l := newLab(t)
	const markPackets = "iptables-legacy -t mangle -A PREROUTING -d 10.10.31.100 -p tcp --dport 81 -j MARK --set-mark 7"
	l.sh("ip addr add 10.10.31.99/32 dev to-client; " + markPackets)
	t.Cleanup(func() { l.sh("iptables-legacy -t mangle -F") })
	_, d := l.runWithoutRoot(`virtual_server "10.10.31.99:80" { real_server "192.168.31.101:80" }
		virtual_server { fwmark = 7, real_server "192.168.31.101:80" }`, "+net_admin,+net_raw")

	l.sh("ip -n client addr add 10.10.31.99/32 dev eth0; ip addr del 10.10.31.99/32 dev to-client") // as in a failover of keepalived
	d.awaitDiagnosis()
	d.expectNoAlarm()

	l.sh("ip -n client addr del 10.10.31.99/32 dev eth0; iptables-legacy -t mangle -F")
	d.awaitProblems(doctor.MarkNotSet, doctor.VIPMissing)
	l.sh("ip addr add 10.10.31.99/32 dev to-client; " + markPackets)
	d.awaitProblems()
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
		l.sh("iptables -t mangle -F; iptables -t nat -F; sysctl -qw net.ipv4.vs.conntrack=0 net.netfilter.nf_conntrack_tcp_be_liberal=0 net.ipv6.conf.all.forwarding=0")
	})
	return l
}

// TestExtendedKernelFindingsFromTraffic repairs a network with the printed commands. Harmless traffic then raises nothing.
func TestExtendedKernelFindingsFromTraffic(t *testing.T) {
	l := trafficLab(t)
	d := l.run(l.policy("web.lua", trafficPolicy))
	d.expectNoAlarm() // an idle site
	cases := []struct {
		from, to, fixOn, damage string
		want, cause             doctor.Name // the doctor finds the cause, if the daemon has no fix
		server                  string
		advised                 bool
	}{
		{from: "client", to: "10.10.31.107:80", fixOn: "web1", damage: "ip -n web1 route del default", want: doctor.NATReturnPath, cause: doctor.ServerGateway, server: "192.168.31.101"},
		{from: "client", to: "[fd00:10::100]:80", fixOn: "web1", want: doctor.NATReturnPath, cause: doctor.ServerGateway, server: "fd00:31::101"},
		{from: "client", to: "10.10.31.102:80", fixOn: "web2", want: doctor.HandshakesIncomplete},
		{from: "client", to: "10.10.31.103:80", fixOn: "web3", want: doctor.HandshakesIncomplete},
		{from: "web2", to: vipAddr, want: doctor.ClientInServerSubnet, advised: true},
	}
	var reported []doctor.Name
	for _, c := range cases {
		l.sh("%s", c.damage)
		l.expectClientsFail(c.from, c.to)
		found := d.awaitProblems(c.want)[0]
		reported = append(reported, c.want)
		foundAt := d.resyncs()
		if c.advised {
			_, command, _ := strings.Cut(found.Advice, ": ")
			found.Fix = []string{command}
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
		d.awaitProblems()

		if d.resyncs()-foundAt > int(doctor.FaultLifetime/plan.ResyncEvery)/2 {
			t.Errorf("%s may have expired, instead of ending with the first client that was served", c.want)
		}
	}

	eventually(t, "no entry shows that clients were served", func() bool { return !l.hasTCPConnections() })
	for _, c := range cases {
		l.scan(c.from, c.to)
	}
	l.sendOneWay("10.10.31.100:514")
	l.sendOneWay("10.10.31.107:514")
	if table := l.sh("cat /proc/net/ip_vs_conn"); strings.Count(table, "SYN_RECV") < len(cases) || !strings.Contains(table, "UDP") {
		t.Fatalf("want half-open and UDP connections in\n%s", table)
	}
	d.awaitDiagnosis()
	d.awaitDiagnosis()
	d.awaitEvents(history.Problem, reported...)
	d.expectOutput(1, "All is well", "status")
}

// hasTCPConnections reports whether IPVS has an entry for any, also a closed one.
func (l *lab) hasTCPConnections() (found bool) {
	l.withIPVS(func(kernel *ipvs.Client) error {
		for _, err := range kernel.Connections(ipvs.ConnectionFilter{Protocol: ipvs.TCP}) {
			found = true
			return err
		}
		return nil
	})
	return found
}

// doctorFinding returns the finding of luavs doctor with a name, whose fix is for a server or the director.
func (d *daemon) doctorFinding(name doctor.Name, fixOn string) doctor.Finding {
	d.l.t.Helper()
	out := d.output("doctor", "--json")
	var report struct{ Findings []doctor.Finding }
	err := json.NewDecoder(strings.NewReader(out)).Decode(&report)
	i := slices.IndexFunc(report.Findings, func(f doctor.Finding) bool { return f.Name == name && f.FixOn == fixOn })
	if i < 0 {
		d.l.t.Fatalf("want %s, got (%v) %s", name, err, out)
	}
	return report.Findings[i]
}

// withholdACK keeps a socket from completing its handshake, and makes it close with a reset.
func withholdACK(_, _ string, c syscall.RawConn) error {
	return c.Control(func(fd uintptr) {
		syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_DEFER_ACCEPT, 1)
		syscall.SetsockoptLinger(int(fd), syscall.SOL_SOCKET, syscall.SO_LINGER, &syscall.Linger{Onoff: 1})
	})
}

// scan leaves half-open connections, as a port scanner does: it answers the SYN-ACK with a reset.
func (l *lab) scan(from, to string) {
	dial := l.dialWith(from, &net.Dialer{Timeout: clientTimeout, Control: withholdACK})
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
	sink.SetDeadline(time.Now().Add(clientTimeout))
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
