package control

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
	"luavs/ipvs/proxy"
)

// The tests in this file run the scenarios of TestScenarios with real traffic. Each change of the simulated kernel is
// copied to the built-in proxy, and whenever a script compares the table, clients must reach the servers in it.

// These scenarios cover each kind of change to the table: servers and services come and go, weights change, connections
// drain, and another program interferes.
func TestTypicalScenariosForwardTraffic(t *testing.T) {
	names := []string{"drain", "drain-service", "drift", "reload", "restart", "sorry", "web-server-fails", "weights"}
	forwardTraffic(t, names, 100)
}

func TestExtendedAllScenariosForwardTraffic(t *testing.T) {
	servertest.Extended(t)
	// These scenarios use protocols or schedulers that only the kernel supports.
	needKernel := []string{"adopt", "drain-no-connections", "hash-order", "weight-zero"}
	var names []string
	for name := range readScenarios(t) {
		if !slices.Contains(needKernel, name) {
			names = append(names, name)
		}
	}
	forwardTraffic(t, names, 1000)
}

// forwardTraffic runs some scenarios with real traffic. Together they must make at least minRequests, so that the test
// cannot pass merely because no client has connected.
func forwardTraffic(t *testing.T, names []string, minRequests int) {
	servertest.Slow(t)
	archives := readScenarios(t)
	requests := 0
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			rig := newTrafficRig(t)
			synctest.Test(t, func(t *testing.T) {
				s := newScenario(t, archives[name])
				s.kernel.afterChange = func(c ipvs.Change) { rig.inRealTime(func() { rig.apply(c) }) }
				s.onCompare = func(table ipvs.Table) { rig.inRealTime(func() { rig.expectTraffic(table) }) }
				s.run()
			})
			requests += rig.requests
		})
	}
	if requests < minRequests {
		t.Errorf("clients made %d requests, want at least %d", requests, minRequests)
	}
}

// A trafficRig has a proxy, servers and clients on the loopback network. Sockets do not work in virtual time, so a
// scenario may only use it through inRealTime.
type trafficRig struct {
	t     *testing.T
	proxy *proxy.Proxy

	// jobs takes functions to a goroutine that runs in real time, and done reports that one has returned.
	jobs chan func()
	done chan struct{}

	// listeners maps the address of each server in the scenario to the address on which it really listens.
	listeners map[netip.AddrPort]netip.AddrPort

	// longLived has one connection to each server that has had a client, to show which changes cut connections off.
	longLived map[serverInService]net.Conn

	requests int
}

// A serverInService identifies a destination by the addresses in the scenario.
type serverInService struct {
	service ipvs.ServiceKey
	server  netip.AddrPort
}

func newTrafficRig(t *testing.T) *trafficRig {
	p, err := proxy.New(proxy.Options{})
	must(t, err)
	r := &trafficRig{
		t:         t,
		proxy:     p,
		jobs:      make(chan func()),
		done:      make(chan struct{}),
		listeners: map[netip.AddrPort]netip.AddrPort{},
		longLived: map[serverInService]net.Conn{},
	}

	go func() {
		for job := range r.jobs {
			job()
			r.done <- struct{}{}
		}
	}()
	t.Cleanup(func() {
		close(r.jobs)
		for _, conn := range r.longLived {
			conn.Close()
		}
		p.Close()
	})
	return r
}

// inRealTime runs a function outside the scenario's synctest bubble, and waits for it.
func (r *trafficRig) inRealTime(job func()) {
	r.jobs <- job
	<-r.done
}

// proxyAddr returns the address on which the proxy listens for a service of the scenario. The IP address is made from
// the process ID, so that concurrent tests do not collide.
func proxyAddr(key ipvs.ServiceKey) netip.AddrPort {
	pid := os.Getpid()
	ip := netip.AddrFrom4([4]byte{127, byte(pid >> 16), byte(pid >> 8), byte(pid)})
	serviceNumber := key.Addr.Addr().As4()[3]
	return netip.AddrPortFrom(ip, 8000+uint16(serviceNumber))
}

// listenerAddr returns the real address of a server of the scenario, which it starts on first use.
func (r *trafficRig) listenerAddr(addr netip.AddrPort) netip.AddrPort {
	if known, ok := r.listeners[addr]; ok {
		return known
	}
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		r.t.Error(err)
		return netip.AddrPort{}
	}
	r.t.Cleanup(func() { listener.Close() })
	go serveEcho(listener, addr.String())

	r.listeners[addr] = listener.Addr().(*net.TCPAddr).AddrPort()
	return r.listeners[addr]
}

// serveEcho greets each client with a line that has the server's name, and then repeats what the client sends.
func serveEcho(listener net.Listener, name string) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		go func() {
			defer conn.Close()
			fmt.Fprintln(conn, name)
			io.Copy(conn, conn)
		}()
	}
}

// apply copies a change to the proxy, and checks that the connections to what it deletes are cut off.
func (r *trafficRig) apply(c ipvs.Change) {
	if c.Service.FWMark > 0 {
		return // This is the private service of a data-path check, which has no clients.
	}
	translated := c
	translated.Service.Addr = proxyAddr(c.Service.ServiceKey)
	if c.Destination.Addr.IsValid() {
		translated.Destination.Addr = r.listenerAddr(c.Destination.Addr)
	}
	errs := r.proxy.Apply([]ipvs.Change{translated})
	if errs != nil {
		r.t.Error(errs[0])
	}

	for to, conn := range r.longLived {
		if !to.isDeletedBy(c) {
			continue
		}
		_, err := conn.Read(make([]byte, 1))
		if err == nil || os.IsTimeout(err) {
			r.t.Errorf("after %v: reading from %v returned %v, want a closed connection", c, to.server, err)
		}
		delete(r.longLived, to)
	}
}

func (s serverInService) isDeletedBy(c ipvs.Change) bool {
	deletesServer := c.Op == ipvs.DelDestination && c.Destination.Addr == s.server
	return c.Service.ServiceKey == s.service && (c.Op == ipvs.DelService || deletesServer)
}

// expectTraffic checks that all long-lived connections still work, and that new clients reach the servers of a table.
func (r *trafficRig) expectTraffic(table ipvs.Table) {
	for to, conn := range r.longLived {
		io.WriteString(conn, "x")
		_, err := io.ReadFull(conn, make([]byte, 1))
		if err != nil {
			r.t.Errorf("the connection to %v through %v has failed: %v", to.server, to.service, err)
		}
	}
	for _, entry := range table {
		if entry.Protocol == ipvs.TCP {
			r.expectDistribution(entry)
		}
	}
}

// noServerReached stands for the server of a client that was refused.
var noServerReached netip.AddrPort

// expectDistribution connects one client for each unit of weight, and expects each server to get its share. A share may
// be off by one, because the scheduler can be in the middle of a round.
func (r *trafficRig) expectDistribution(entry ipvs.Entry) {
	want := map[netip.AddrPort]int{}
	for _, d := range entry.Destinations {
		if d.Weight > 0 {
			want[d.Addr] = d.Weight
		}
	}
	if len(want) == 0 {
		want[noServerReached] = 1
	}

	got := map[netip.AddrPort]int{}
	for _, clients := range want {
		for range clients {
			reached := r.connect(entry.ServiceKey)
			got[reached]++
		}
	}

	for addr, clients := range got {
		if want[addr] == 0 {
			r.t.Errorf("%v: %d clients reached %v, want none", entry.ServiceKey, clients, addr)
		}
	}
	for addr, share := range want {
		if err := wantBetween(got[addr], share-1, share+1); err != nil {
			r.t.Errorf("%v: clients of %v: %v", entry.ServiceKey, addr, err)
		}
	}
}

// connect connects a client to a service, and returns the server that it has reached. The first connection to each
// server stays open.
func (r *trafficRig) connect(service ipvs.ServiceKey) netip.AddrPort {
	r.requests++
	conn, err := net.Dial("tcp4", proxyAddr(service).String())
	if err != nil {
		return noServerReached
	}
	conn.SetDeadline(time.Now().Add(30 * time.Second))
	greeting, _ := bufio.NewReader(conn).ReadString('\n')
	reached, err := netip.ParseAddrPort(strings.TrimSpace(greeting))
	if err != nil {
		conn.Close()
		return noServerReached
	}

	to := serverInService{service, reached}
	if r.longLived[to] == nil {
		r.longLived[to] = conn
	} else {
		conn.Close()
	}
	return reached
}
