//go:build kernel

package proxy

import (
	"cmp"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"luavs/internal/testkit/ipvstest"
	"luavs/internal/testkit/servertest"
)

const (
	routerIP, absentIP = "10.78.0.254", "10.78.0.99"

	// The neighbour is in the director's subnet, and the remote client is behind the router.
	neighbour, remote = "10.78.0.7", "198.51.100.1"

	directorIP                    = "10.78.0.1"
	directorIPv6, neighbourOnIPv6 = "fd78::1", "fd78::7"
)

// A dead gateway is an outage if it keeps most clients out. Other reasons for which the kernel drops handshakes are not.
func TestKernelADeadGatewayIsAnOutageIfClientsNeedIt(t *testing.T) {
	for _, c := range []struct {
		name, gateway string
		vip, banned   string
		clients       []string
		isOutage      bool
	}{
		{name: "all clients need it", gateway: absentIP, clients: []string{remote}, isOutage: true},
		{name: "most clients need it", gateway: absentIP, clients: []string{remote, remote, remote, neighbour}, isOutage: true},
		{name: "few clients need it", gateway: absentIP, clients: []string{remote, neighbour, neighbour, neighbour}},
		{name: "no client needs it", gateway: absentIP},
		{name: "the clients are banned", gateway: routerIP, clients: []string{remote}, banned: remote},
		{name: "banned clients use IPv6", gateway: absentIP, vip: directorIPv6, clients: []string{neighbourOnIPv6}, banned: neighbourOnIPv6},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newLab(t, "rr", net.JoinHostPort(cmp.Or(c.vip, directorIP), "80"))
			l.serve(1, echo)
			becomeRouter(t)
			onDirector(t, "route add default via "+c.gateway, "neigh add "+absentIP+" dev front nud failed")
			if c.banned != "" {
				onDirector(t, "route add blackhole "+c.banned)
				defer onDirector(t, "route del blackhole "+c.banned)
			}

			for range (toleratedPeriods + 2) * periodSeconds {
				l.visitForASecond(c.clients)
			}

			got := l.proxy.Report(l.spec.ServiceKey)
			if strings.Contains(got.Outage, "gateway") != c.isOutage {
				t.Fatalf("got %+v, want an outage: %v", got, c.isOutage)
			}
			onDirector(t, "route replace default via "+routerIP)
			servertest.Await(t, func() error {
				l.visitForASecond(c.clients)
				return servertest.Want(l.proxy.Report(l.spec.ServiceKey).Outage == "", "still reported after the repair")
			})
		})
	}
}

// becomeRouter moves the test to a host that has the addresses of the router and the clients, and a link to the director.
func becomeRouter(t *testing.T) {
	ipvstest.Namespace(t)
	onDirector(t, fmt.Sprint("link add front up type veth peer name eth0 netns ", unix.Gettid()))
	t.Cleanup(func() { onDirector(t, "link del front") })
	onDirector(t, "addr add "+directorIP+"/24 dev front", "addr add "+directorIPv6+"/64 dev front nodad")
	ipvstest.Command(t, "ip", "link", "set", "eth0", "up")
	for _, addr := range []string{routerIP + "/24", neighbour + "/24", remote} {
		ipvstest.Command(t, "ip", "addr", "add", addr, "dev", "eth0")
	}
	ipvstest.Command(t, "ip", "addr", "add", neighbourOnIPv6+"/64", "dev", "eth0", "nodad")
}

// onDirector runs commands of ip in another goroutine, which is outside the namespace of the test.
func onDirector(t *testing.T, commands ...string) {
	var outside sync.WaitGroup
	outside.Go(func() {
		for _, command := range commands {
			ipvstest.Command(t, "ip", strings.Fields(command)...)
		}
	})
	outside.Wait()
}

// visitForASecond sends one SYN from each client, and returns in the proxy's next second.
func (l *lab) visitForASecond(clients []string) {
	began := l.proxy.second()
	for _, client := range clients {
		dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(client)}, Timeout: 200 * time.Millisecond}
		c, err := dialer.Dial("tcp", l.spec.Addr.String())
		if err == nil {
			expectEcho(l.t, c)
			c.Close()
		}
	}
	servertest.Await(l.t, func() error { return servertest.Want(l.proxy.second() > began, "the second has not ended") })
}
