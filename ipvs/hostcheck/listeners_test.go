package hostcheck

import (
	"net"
	"net/netip"
	"strings"
	"testing"
	"testing/fstest"

	"luavs/ipvs"
)

func TestListenersOfThisMachine(t *testing.T) {
	for _, at := range []string{"127.0.0.1:0", "[::1]:0"} {
		l, err := net.Listen("tcp", at)
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		c, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		all := tcpTable.readLocal()
		client := c.LocalAddr().(*net.TCPAddr).AddrPort()
		if addr := l.Addr().(*net.TCPAddr).AddrPort(); !all[addr] || all[client] {
			t.Errorf("%v listens, %v does not: %v", addr, client, all)
		}
	}
}

func TestListenersOfAKernelWithoutIPv6(t *testing.T) {
	const table = "sl local_address rem_address st\n0: 00000000:0050 00000000:0000 0A\n"

	got, _ := tcpTable.readAll(fstest.MapFS{"tcp": {Data: []byte(table)}})

	if !got[netip.MustParseAddrPort("0.0.0.0:80")] {
		t.Errorf("got %v, want the listener on port 80", got)
	}
	if got, _ := tcpTable.readAll(fstest.MapFS{}); got != nil {
		t.Errorf("without any table: got %v, want nil", got)
	}
}

func TestATableWithAnInvalidAddressYieldsNoListeners(t *testing.T) {
	for _, addr := range []string{"0100007F", "0100007F:10000", "01007F:0050", "0100007G:0050"} {
		table := "sl local_address rem_address st\n0: 00000000:0050 00000000:0000 0A\n1: " + addr + " 00000000:0000 0A\n"

		got, err := tcpTable.readAll(fstest.MapFS{"tcp": {Data: []byte(table)}})

		if got != nil || err == nil {
			t.Errorf("%s: got %v and the error %v, want only an error", addr, got, err)
		}
	}
}

func TestServersThatNoProgramAccepts(t *testing.T) {
	at := func(addrs string) Listeners {
		l := Listeners{}
		for addr := range strings.FieldsSeq(addrs) {
			l[netip.MustParseAddrPort(addr)] = true
		}
		return l
	}
	for _, tt := range []struct {
		listeners, vip, server string
		forward                ipvs.ForwardMethod
		want                   string
	}{
		{"127.0.0.1:80", "10.0.0.1:80", "127.0.0.1:80", ipvs.Local, "no program listens at 10.0.0.1:80, where the packets for 127.0.0.1:80 arrive"},
		{"0.0.0.0:80", "10.0.0.1:80", "127.0.0.1:80", ipvs.Local, ""},
		{"10.0.0.1:80", "10.0.0.1:80", "127.0.0.1:80", ipvs.Direct, ""},
		{"[::]:80", "10.0.0.1:80", "127.0.0.1:80", ipvs.Local, ""},
		{"0.0.0.0:80", "[2001:db8::1]:80", "[::1]:80", ipvs.Local, "no program listens at [2001:db8::1]:80"},
		{"127.0.0.1:8080", "10.0.0.1:80", "10.0.0.1:8080", ipvs.NAT, "no program listens at 10.0.0.1:8080"},
		{"", "10.0.0.1:80", "192.168.0.1:80", ipvs.NAT, ""},
		{"", "10.0.0.1:80", "192.168.0.1:80", ipvs.Direct, ""},
	} {
		key := ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort(tt.vip))
		got := hintOf(overTCP(at(tt.listeners)), key, netip.MustParseAddrPort(tt.server), tt.forward)
		if !strings.HasPrefix(got, tt.want) || tt.want == "" && got != "" {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
	if got := hintOf(overTCP(nil), ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("10.0.0.1:80")), netip.MustParseAddrPort("127.0.0.1:80"), ipvs.Local); got != "" {
		t.Errorf("without a list: got %q", got)
	}
}

func hintOf(s Sockets, service ipvs.ServiceKey, server netip.AddrPort, forward ipvs.ForwardMethod) string {
	missing, isMissing := s.FindMissing(service, ipvs.Destination{Addr: server, Forward: forward})
	if !isMissing {
		return ""
	}
	return missing.Hint()
}

func overTCP(l Listeners) Sockets { return Sockets{ipvs.TCP: func() Listeners { return l }} }

func TestAUDPServerThatListensOnlyOnLoopback(t *testing.T) {
	socket, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	server := socket.LocalAddr().(*net.UDPAddr).AddrPort()
	hintFor := func(vip string) string {
		key := ipvs.AddrKey(ipvs.UDP, netip.AddrPortFrom(netip.MustParseAddr(vip), server.Port()))
		return hintOf(LocalSockets(), key, server, ipvs.Local)
	}

	if got := hintFor("10.0.0.1"); !strings.HasSuffix(got, "make the application listen on 10.0.0.1") {
		t.Errorf("got %q, want the advice to listen on the VIP", got)
	}
	if got := hintFor("127.0.0.1"); got != "" {
		t.Errorf("with a socket at the VIP: got %q", got)
	}
}

func TestUDPListenersCanFollowConnectedSockets(t *testing.T) {
	const table = "sl local_address rem_address st\n0: 00000000:0034 00000000:0035 01\n1: 00000000:0035 00000000:0000 07\n"

	got, _ := udpTable.readAll(fstest.MapFS{"udp": {Data: []byte(table)}})

	if len(got) != 1 || !got[netip.MustParseAddrPort("0.0.0.0:53")] {
		t.Errorf("got %v, want only the listener on port 53", got)
	}
}
