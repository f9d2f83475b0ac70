//go:build kernel

package ipvs_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"luavs/internal/testkit/ipvstest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// serve listens on an address until the test ends.
func serve(t *testing.T, network, address string) netip.AddrPort {
	t.Helper()
	if network == "udp" {
		conn, err := net.ListenPacket(network, address)
		must(t, err)
		t.Cleanup(func() { conn.Close() })
		return conn.LocalAddr().(*net.UDPAddr).AddrPort()
	}
	listener, err := net.Listen(network, address)
	must(t, err)
	t.Cleanup(func() { listener.Close() })
	return listener.Addr().(*net.TCPAddr).AddrPort()
}

// connect connects until the test ends, with a firewall mark if it is above
// zero, and returns the address of the client.
func connect(t *testing.T, network, address string, mark int, payload string) netip.AddrPort {
	t.Helper()
	dialer := net.Dialer{Timeout: 5 * time.Second, Control: func(_, _ string, raw syscall.RawConn) error {
		var err error
		raw.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_MARK, mark) })
		return err
	}}
	conn, err := dialer.DialContext(context.Background(), network, address)
	must(t, err)
	t.Cleanup(func() { conn.Close() })
	if payload != "" {
		_, err := conn.Write([]byte(payload))
		must(t, err)
	}
	return addr(conn.LocalAddr().String())
}

// connections returns the connections that match a filter, without their expiry, which varies.
func connections(t *testing.T, c *ipvs.Client, f ipvs.ConnectionFilter) []ipvs.Connection {
	t.Helper()
	var list []ipvs.Connection
	for connection, err := range c.Connections(f) {
		must(t, err)
		if connection.Expires <= 0 || connection.Expires > 900*time.Second {
			t.Errorf("expires in %v, want up to 900 s", connection.Expires)
		}
		connection.Expires = 0
		list = append(list, connection)
	}
	slices.SortFunc(list, compareConnections)
	return list
}

func compareConnections(a, b ipvs.Connection) int {
	return strings.Compare(fmt.Sprint(a), fmt.Sprint(b))
}

// expectConnections compares the connections that match a filter with want, in any order.
func expectConnections(t *testing.T, c *ipvs.Client, f ipvs.ConnectionFilter, want ...ipvs.Connection) {
	t.Helper()
	got := connections(t, c, f)
	slices.SortFunc(want, compareConnections)
	if !slices.Equal(got, want) {
		t.Errorf("%+v lists\n%+v\nand should list\n%+v", f, got, want)
	}
}

func TestKernelConnectionsOfEveryKind(t *testing.T) {
	c := dial(t)
	ipvstest.Command(t, "ip", "-6", "addr", "add", "2001:db8::1/128", "dev", "lo", "nodad")
	ipvstest.Command(t, "ip", "-6", "addr", "add", "2001:db8::9/128", "dev", "lo", "nodad")
	four := serve(t, "tcp", "127.0.0.1:0")
	six := serve(t, "tcp", "[2001:db8::9]:0")
	datagrams := serve(t, "udp", "127.0.0.1:0")
	apply(t, c,
		"-A -t 127.0.0.2:80 -s rr -p 300 -M 255.255.0.0", fmt.Sprintf("-a -t 127.0.0.2:80 -r %v -m", four),
		"-A -t [2001:db8::1]:80 -s rr", fmt.Sprintf("-a -t [2001:db8::1]:80 -r %v -m", six),
		"-A -u 127.0.0.2:53 -s rr", fmt.Sprintf("-a -u 127.0.0.2:53 -r %v -m", datagrams),
		"-A -f 7 -s rr -p 300", fmt.Sprintf("-a -f 7 -r %v -m", netip.AddrPortFrom(four.Addr(), 0)),
		"-A -f 8 -6 -s rr -p 300", fmt.Sprintf("-a -f 8 -6 -r %v -m", netip.AddrPortFrom(six.Addr(), 0)),
		"-A -u 127.0.0.2:53000 -s rr -o", fmt.Sprintf("-a -u 127.0.0.2:53000 -r %v -m", datagrams),
	)

	marked := fmt.Sprint("127.0.0.3:", four.Port())
	marked6 := fmt.Sprintf("[2001:db8::1]:%d", six.Port())
	tcp := ipvs.Connection{Protocol: ipvs.TCP, State: "ESTABLISHED", Destination: four, Virtual: addr("127.0.0.2:80"),
		Client: connect(t, "tcp", "127.0.0.2:80", 0, "")}
	tcp6 := ipvs.Connection{Protocol: ipvs.TCP, State: "ESTABLISHED", Destination: six,
		Virtual: addr("[2001:db8::1]:80"), Client: connect(t, "tcp", "[2001:db8::1]:80", 0, "")}
	udp := ipvs.Connection{Protocol: ipvs.UDP, State: "UDP", Destination: datagrams, Virtual: addr("127.0.0.2:53"),
		Client: connect(t, "udp", "127.0.0.2:53", 0, "hello")}
	byMark := ipvs.Connection{Protocol: ipvs.TCP, State: "ESTABLISHED", Destination: four, Virtual: addr(marked),
		Client: connect(t, "tcp", marked, 7, "")}
	byMark6 := ipvs.Connection{Protocol: ipvs.TCP, State: "ESTABLISHED", Destination: six, Virtual: addr(marked6),
		Client: connect(t, "tcp", marked6, 8, "")}
	connect(t, "udp", "127.0.0.2:53000", 0, "never listed")

	network := ipvs.Connection{Protocol: ipvs.TCP, Template: true, State: "ASSURED",
		Client: addr("127.0.0.0:0"), Virtual: addr("127.0.0.2:80"), Destination: four}
	mark := ipvs.Connection{FWMark: 7, Template: true, State: "ASSURED",
		Client: netip.AddrPortFrom(byMark.Client.Addr(), 0), Destination: netip.AddrPortFrom(four.Addr(), 0)}
	mark6 := ipvs.Connection{FWMark: 8, Template: true, State: "ASSURED",
		Client: netip.AddrPortFrom(byMark6.Client.Addr(), 0), Destination: netip.AddrPortFrom(six.Addr(), 0)}

	expectConnections(t, c, ipvs.ConnectionFilter{}, tcp, tcp6, udp, byMark, byMark6, network, mark, mark6)
	expectConnections(t, c, ipvs.ConnectionFilter{Templates: ipvs.OnlyTemplates}, network, mark, mark6)
	expectConnections(t, c, ipvs.ConnectionFilter{Service: ipvs.AddrKey(ipvs.TCP, addr("127.0.0.2:80"))}, tcp, network)
	expectConnections(t, c, ipvs.ConnectionFilter{Service: ipvs.MarkKey(7, ipvs.INET)}, mark)
	expectConnections(t, c, ipvs.ConnectionFilter{Service: ipvs.MarkKey(8, ipvs.INET6)}, mark6)
	expectConnections(t, c, ipvs.ConnectionFilter{Protocol: ipvs.UDP}, udp)
	expectConnections(t, c, ipvs.ConnectionFilter{Destination: six}, tcp6, byMark6)
	clients6 := netip.MustParsePrefix("2001:db8::/32")
	expectConnections(t, c, ipvs.ConnectionFilter{Client: clients6, Virtual: addr("[2001:db8::1]:80")}, tcp6)
	expectConnections(t, c, ipvs.ConnectionFilter{State: "TIME_WAIT"})
}

func TestKernelTemplatesOfAPersistenceEngineHaveItsData(t *testing.T) {
	c := dial(t)
	server := serve(t, "udp", "127.0.0.1:0")
	apply(t, c, "-A -u 127.0.0.2:5060 -s rr -p 60 --pe sip", fmt.Sprintf("-a -u 127.0.0.2:5060 -r %v -m", server))
	connect(t, "udp", "127.0.0.2:5060", 0,
		"INVITE sip:a@127.0.0.2 SIP/2.0\r\nVia: SIP/2.0/UDP 127.0.0.1\r\n"+
			"Call-ID: 0123456789abcdef@host\r\nCSeq: 1 INVITE\r\n\r\n")

	template := only(t, connections(t, c, ipvs.ConnectionFilter{Templates: ipvs.OnlyTemplates}))
	expect(t, "engine", template.PE, "sip")
	expect(t, "data", template.PEData, "0123456789abcdef@host")
	expect(t, "destination", template.Destination, server)
}

func TestKernelConnectionsThroughAMixedTunnel(t *testing.T) {
	c := dial(t)
	apply(t, c, "-A -u 127.0.0.2:53 -s rr", "-a -u 127.0.0.2:53 -r [2001:db8::9]:53 -i")
	addIPv6Link(t)

	connect(t, "udp", "127.0.0.2:53", 0, "hello")

	connection := only(t, connections(t, c, ipvs.ConnectionFilter{}))
	expect(t, "destination", connection.Destination, addr("[2001:db8::9]:53"))
	expect(t, "family", connection.Family(), ipvs.INET)
}

func TestKernelManyConnectionsAreAllListed(t *testing.T) {
	const n = 500 // several reads of the file
	c := dial(t)
	server := serve(t, "udp", "127.0.0.1:0")
	apply(t, c, "-A -u 127.0.0.2:53 -s rr", fmt.Sprintf("-a -u 127.0.0.2:53 -r %v -m", server))
	clients := map[netip.AddrPort]bool{}
	for range n {
		clients[connect(t, "udp", "127.0.0.2:53", 0, "hello")] = true
	}

	filter := ipvs.ConnectionFilter{Service: ipvs.AddrKey(ipvs.UDP, addr("127.0.0.2:53"))}
	for _, connection := range connections(t, c, filter) {
		delete(clients, connection.Client)
	}
	expect(t, "clients that are not listed", len(clients), 0)
}

// testConnections compares our lists and counts of connections with ipvsadm's.
func testConnections(t *testing.T, c *ipvs.Client) {
	key := ipvs.AddrKey(ipvs.TCP, addr("127.0.0.2:80"))
	server := serve(t, "tcp", "127.0.0.1:0")
	ipvsadm(t, "-A -t 127.0.0.2:80 -s rr -p 300")
	apply(t, c, fmt.Sprintf("-a -t 127.0.0.2:80 -r %v -m", server))
	countersAgree := func() error { return sameCounters(onlyDestination(t, c, key)) }

	client := connect(t, "tcp", "127.0.0.2:80", 0, "")
	expectPrinted(t, fmt.Sprintf(`TCP +[0-9:]+ +ESTABLISHED +%v +127\.0\.0\.2:80 +%v`, client, server), "-Lnc")
	list := connections(t, c, ipvs.ConnectionFilter{Client: netip.PrefixFrom(client.Addr(), 32)})
	expect(t, "connections and templates", len(list), 2)
	destination := onlyDestination(t, c, key)
	expect(t, "active connections", destination.Active, 1)
	expect(t, "templates", destination.Persistent, 1)
	expectPrinted(t, fmt.Sprintf(`%v +1 +1 `, server), "-Ln", "--persistent-conn")
	servertest.Await(t, countersAgree)

	ipvsadm(t, "-Z")
	stats := onlyDestination(t, c, key).Stats
	expect(t, "connections after -Z", stats.Connections, 0)
	expect(t, "bytes after -Z", stats.InBytes, 0)

	connect(t, "tcp", "127.0.0.2:80", 0, "")
	servertest.Await(t, countersAgree)
	must(t, c.Zero(key))
	expectError(t, "counters after Zero", printsRow("--stats", server, 0, 0, 0, 0, 0), nil)
}

func onlyDestination(t *testing.T, c *ipvs.Client, key ipvs.ServiceKey) ipvs.DestinationEntry {
	t.Helper()
	return only(t, destinations(t, c, key))
}

// sameCounters returns an error if nothing is counted, or if ipvsadm prints other numbers.
func sameCounters(d ipvs.DestinationEntry) error {
	s := d.Stats
	if s.Connections == 0 {
		return errors.New("nothing is counted")
	}
	err := printsRow("--stats", d.Addr, s.Connections, s.InPackets, s.OutPackets, s.InBytes, s.OutBytes)
	if err != nil {
		return err
	}
	return printsRow("--rate", d.Addr, s.ConnectionRate, s.InPacketRate, s.OutPacketRate, s.InByteRate, s.OutByteRate)
}

// printsRow returns an error unless ipvsadm with the option prints these numbers for the destination.
func printsRow(option string, destination netip.AddrPort, numbers ...uint64) error {
	pattern := destination.String()
	for _, n := range numbers {
		pattern += fmt.Sprintf(" +%d", n)
	}
	out, err := exec.Command("ipvsadm", "-Ln", "--exact", option).Output()
	if err != nil {
		return fmt.Errorf("ipvsadm %s: %w", option, err)
	}
	if !regexp.MustCompile(pattern + `\n`).Match(out) {
		return fmt.Errorf("ipvsadm %s prints\n%s\nwant a match of %s", option, out, pattern)
	}
	return nil
}
