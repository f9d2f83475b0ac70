//go:build kernel

package proxy

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"syscall"
	"testing"
	"time"

	"luavs/internal/testkit/ipvstest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

func TestKernelAResetReachesTheClientOfAVIPThatIsGone(t *testing.T) {
	for vipText, clientText := range map[string]string{"10.0.0.1:80": "127.0.0.1:0", "[2001:db8::1]:80": "[::1]:0"} {
		t.Run(vipText, func(t *testing.T) {
			vip := netip.MustParseAddrPort(vipText)
			from := netip.MustParseAddrPort(clientText)
			// The workers connect to the server from outside the test's namespace, so the server begins there.
			l := startLabWith(t, ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.TCP, vip), Scheduler: "rr"}, Options{})
			server := l.serve(1, func(c net.Conn) { io.Copy(struct{ io.Writer }{c}, struct{ io.Reader }{c}) })
			l.apply(ipvs.Change{Op: ipvs.DelService, Service: l.spec})
			ipvstest.Namespace(t)
			prefix := netip.PrefixFrom(vip.Addr(), vip.Addr().BitLen()).String()
			ipvstest.Command(t, "ip", "address", "add", prefix, "dev", "lo", "nodad")
			l.apply(ipvs.Change{Op: ipvs.AddService, Service: l.spec})
			l.set(ipvs.AddDestination, server)
			client, err := net.DialTCP("tcp", net.TCPAddrFromAddrPort(from), net.TCPAddrFromAddrPort(vip))
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			expectEcho(t, client)

			ipvstest.Command(t, "ip", "address", "del", prefix, "dev", "lo")
			l.proxy.Disconnect(vip.Addr())

			client.SetDeadline(time.Now().Add(servertest.Patience))
			_, err = client.Read(make([]byte, 1))
			if !errors.Is(err, syscall.ECONNRESET) {
				t.Errorf("the client's wait ended with %v, want a reset", err)
			}
		})
	}
}
