//go:build kernel

package proxy

import (
	"io"
	"net"
	"net/netip"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"luavs/internal/testkit/ipvstest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// addIP gives the machine an IP until the test ends.
func addIP(t *testing.T, ip netip.Addr) {
	t.Helper()
	add := []string{"addr", "add", ip.String(), "dev", "lo"}
	if ip.Is6() {
		add = append(add, "nodad")
	}
	ipvstest.Command(t, "ip", add...)
	t.Cleanup(func() {
		ipvstest.Command(t, "ip", "addr", "del", netip.PrefixFrom(ip, ip.BitLen()).String(), "dev", "lo")
	})
}

func echo(c net.Conn) { io.Copy(c, c) }

func TestKernelAVIPThatArrivesIsServed(t *testing.T) {
	for _, tt := range []struct {
		name, vip, first string
		options          Options
	}{
		{"IPv4", "10.77.0.9:80", "127.0.0.9:80", Options{}},
		{"IPv6", "[2001:db8:77::9]:80", "[::1]:80", Options{}},
		{"without stand-ins", "10.77.0.9:80", "10.77.0.9:80", Options{NoStandIns: true}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			vip, first := netip.MustParseAddrPort(tt.vip), netip.MustParseAddrPort(tt.first)
			tcp := startLabWith(t, ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.TCP, vip), Scheduler: "rr"}, tt.options)
			tcp.serve(1, echo)
			udp := startLabWith(t, ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.UDP, vip), Scheduler: "rr"}, tt.options)
			udp.answerDatagrams("a")
			if got := tcp.proxy.Addr(tcp.spec.ServiceKey); got != first {
				t.Errorf("the proxy listens at %v, want %v", got, first)
			}
			page := netip.AddrPortFrom(vip.Addr(), 30080)
			pageBefore := tcp.proxy.Local(page)

			addIP(t, vip.Addr())

			for _, addr := range []netip.AddrPort{vip, first} {
				dialEcho(t, addr).Close()
				query(t, bindUDP(t, vip.Addr().String(), 0), addr)
			}
			if got := tcp.proxy.Local(page); got != pageBefore {
				t.Errorf("a local server has to move from %v to %v", pageBefore, got)
			}
		})
	}
}

func TestKernelASuccessorServesAVIPThatHasArrived(t *testing.T) {
	for name, isFromOlderVersion := range map[string]bool{"both sockets": false, "only the stand-in": true} {
		t.Run(name, func(t *testing.T) {
			old := newLab(t, "rr", "10.77.0.9:80")
			server := old.serve(1, echo)
			standIn := old.proxy.Addr(old.spec.ServiceKey)
			addIP(t, old.spec.Addr.Addr())
			sockets, err := old.proxy.Sockets()
			if err != nil {
				t.Fatal(err)
			}
			if isFromOlderVersion {
				second := ipvs.AddrKey(ipvs.TCP, standIn)
				sockets[second].Close()
				delete(sockets, second)
				old.proxy.Close()
			}

			successor := startLabWith(t, old.spec, Options{Sockets: sockets})
			successor.set(ipvs.AddDestination, server)
			if !successor.proxy.hasTakenOver() {
				t.Error("the successor has left a socket unused")
			}
			old.proxy.Close()

			dialEcho(t, old.spec.Addr).Close()
			dialEcho(t, standIn).Close()
		})
	}
}

func TestKernelASecondCopyOfAPolicyGetsTheVIPWhenTheFirstExits(t *testing.T) {
	first, second := newLab(t, "rr", "10.77.0.9:80"), newLab(t, "rr", "10.77.0.9:80")
	second.serve(1, echo)
	dialEcho(t, netip.MustParseAddrPort("127.77.0.9:80")).Close()

	first.proxy.Close()
	addIP(t, second.spec.Addr.Addr())

	servertest.Await(t, func() error {
		c, err := net.Dial("tcp", second.spec.Addr.String())
		if err == nil {
			expectEcho(t, c)
			c.Close()
		}
		return err
	})
}

func TestKernelARetryLeavesAFreePortToOthers(t *testing.T) {
	for name, isFinishing := range map[string]bool{"to a successor": true, "to a program that restarts on a backup": false} {
		t.Run(name, func(t *testing.T) {
			other, l := newLab(t, "rr", "10.77.0.9:80"), newLab(t, "rr", "10.77.0.9:80")
			if isFinishing {
				l.proxy.stopListening()
				addIP(t, l.spec.Addr.Addr())
			}
			other.proxy.Close()

			l.proxy.trySecond(l.proxy.services[l.spec.ServiceKey])

			own, err := listen(ipvs.TCP, l.spec.Addr, freeBind)
			if err != nil {
				t.Fatalf("the proxy has taken the address: %v", err)
			}
			own.close()
		})
	}
}

func TestKernelAVIPWithoutAFreeStandInIsServed(t *testing.T) {
	newLab(t, "rr", "[2001:db8:77::8]:80")
	l := newLab(t, "rr", "[2001:db8:77::9]:80")
	l.serve(1, echo)

	addIP(t, l.spec.Addr.Addr())

	dialEcho(t, l.spec.Addr).Close()
}

func TestKernelAPrivilegedPortWithoutAStandInNamesTheCapability(t *testing.T) {
	p, err := New(Options{NoStandIns: true})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	key := ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("10.77.0.9:80"))
	dropCapabilitiesOfThread(t)

	errs := p.Apply([]ipvs.Change{{Op: ipvs.AddService, Service: ipvs.Service{ServiceKey: key, Scheduler: "rr"}}})

	if errs == nil || !strings.Contains(errs[0].Error(), "CAP_NET_BIND_SERVICE") {
		t.Errorf("got %v, want an error that names CAP_NET_BIND_SERVICE", errs)
	}
}

func TestKernelATakenHigherPortNamesTheCapability(t *testing.T) {
	newLab(t, "rr", "127.0.0.1:8080")
	dropCapabilitiesOfThread(t)

	_, err := new(Proxy).listenAtAllowedPort(ipvs.TCP, netip.MustParseAddrPort("127.0.0.1:80"))

	if err == nil || !strings.Contains(err.Error(), "CAP_NET_BIND_SERVICE") {
		t.Errorf("got %v, want an error that names CAP_NET_BIND_SERVICE", err)
	}
}

// dropCapabilitiesOfThread affects only the goroutine of the test, whose thread ends with it.
func dropCapabilitiesOfThread(t *testing.T) {
	t.Helper()
	runtime.LockOSThread()
	var none [2]unix.CapUserData
	err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0])
	if err != nil {
		t.Fatal(err)
	}
}
