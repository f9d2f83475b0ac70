//go:build kernel

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/net/ipv4"

	"luavs/internal/testkit/servertest"
)

// The virtual servers of these tests have rare checks, so only the traffic can reveal a fault. How soon it does is
// tested in virtual time in package control, and measured by make bench-loss.

// persistentClients repeat their SYN four times.
var persistentClients = clientProfile{rate: 30, timeout: 20 * time.Second}

// suspensions returns how often the daemon has suspended a server since it was launched.
func (d *daemon) suspensions() int { return strings.Count(d.logged(), "server suspect") }

// newClients starts clients on source ports that no earlier client of the test has used. The kernel remembers a failed
// connection for a minute, and would send a client with the same port to the same server, even at weight 0.
func (l *lossLab) newClients(profile clientProfile, seed uint64) *arrivals {
	const usualPorts, firstPort, portsPerGroup = "32768 60999", 30000, 5000
	const setPorts = "ip netns exec client sysctl -qw net.ipv4.ip_local_port_range='%s'"
	first := firstPort + l.clientGroups*portsPerGroup
	l.clientGroups++
	l.sh(setPorts, fmt.Sprint(first, first+portsPerGroup-1))
	l.t.Cleanup(func() { l.sh(setPorts, usualPorts) })
	return l.arrive(l.vip(), profile, seed)
}

// failFirstServer makes the first server fail once all have served clients, and returns when it is suspended.
func (l *lossLab) failFirstServer(d *daemon, how serverFault) (clients *arrivals, faultAt time.Time) {
	l.t.Helper()
	eventually(l.t, "all servers are in rotation", func() bool { return len(d.service().Members) == len(lossHosts) })
	clients = l.newClients(persistentClients, 1)
	eventually(l.t, "all servers have served clients", func() bool {
		return !slices.ContainsFunc(l.servers, func(s *lossServer) bool { return s.served.Load() == 0 })
	})
	l.servers[0].fail(how)
	faultAt = time.Now()
	d.awaitSuspension()
	return clients, faultAt
}

func (d *daemon) awaitSuspension() {
	d.l.t.Helper()
	eventually(d.l.t, "the first server is suspended", func() bool { return d.server(0).Suspect != nil })
}

// expectNewClientsServed checks that no client fails that arrives from now on.
func (l *lossLab) expectNewClientsServed(when string) {
	l.t.Helper()
	expectNoLoss(l.t, when, l.newClients(patientClients, 2))
}

func TestKernelObserveSavesRequests(t *testing.T) {
	expectSuspension(t, lossSetup{forward: "dr", scheduler: "rr", ipv6: true}, serverSilent)
}

func TestExtendedKernelObserveSavesRequests(t *testing.T) {
	t.Run("NAT with wlc", func(t *testing.T) {
		expectSuspension(t, lossSetup{forward: "nat", scheduler: "wlc"}, serverKilled)
	})
	t.Run("proxy", func(t *testing.T) {
		expectSuspension(t, lossSetup{forward: "nat", scheduler: "rr"}, serverSilent, "--dataplane", "proxy")
	})
}

func expectSuspension(t *testing.T, setup lossSetup, fault serverFault, flags ...string) {
	setup.observe, setup.rareChecks = true, true
	l := newLossLab(t, setup).trial(t)
	clients, _ := l.failFirstServer(l.run(l.writePolicy(1), flags...), fault)
	clients.stop()
	l.expectNewClientsServed("after the suspension")
}

func TestKernelObserveLosesOnlyRequestsInFlight(t *testing.T) {
	expectOnlyRequestsInFlightToFail(t, "nat")
}

func TestExtendedKernelObserveLosesOnlyRequestsInFlightWithDirectRouting(t *testing.T) {
	expectOnlyRequestsInFlightToFail(t, "dr")
}

// expectOnlyRequestsInFlightToFail disconnects a server. When its clients repeat their SYN and it has weight 0,
// expire_nodest_conn makes the kernel choose another server for them.
func expectOnlyRequestsInFlightToFail(t *testing.T, forward string) {
	setup := lossSetup{forward: forward, scheduler: "rr", observe: true, rareChecks: true, expireNodestConn: true}
	l := newLossLab(t, setup).trial(t)
	clients, faultAt := l.failFirstServer(l.run(l.writePolicy(1)), serverSilent)
	clients.stop()
	for _, began := range clients.failures() {
		if began.After(faultAt) {
			t.Errorf("a request failed that began %v after the fault, want only earlier ones to fail", began.Sub(faultAt))
		}
	}
}

func TestExtendedKernelObserveAcrossReloadAndRestart(t *testing.T) {
	l := newLossLab(t, lossSetup{forward: "nat", scheduler: "wrr", observe: true, rareChecks: true}).trial(t)
	d := l.run(l.writePolicy(1))
	failing, healthy := l.addrOf("web1"), l.addrOf("web2")
	awaitWeights := func(what string, ofFailing, ofHealthy int) {
		t.Helper()
		eventually(t, what, func() bool {
			weights := l.weights()
			return weights[failing] == ofFailing && weights[healthy] == ofHealthy
		})
	}
	clients, _ := l.failFirstServer(d, serverFrozen)
	clients.stop()

	clients = l.newClients(patientClients, 2)
	l.writePolicy(2)
	awaitWeights("it stays suspended across a reload", 0, 2)
	expectNoLoss(t, "across a reload", clients)

	d.restart(syscall.SIGKILL)
	clients = l.newClients(patientClients, 3)
	d.settled()
	awaitWeights("it gets no clients after a restart", 0, 2) // the first check may have removed it
	clients.stop()
	l.expectNewClientsServed("after a restart")

	l.servers[0].frozen.Store(false)
	l.rareChecks = false // if the first check has removed it, only scheduled checks bring it back
	l.writePolicy(2)
	awaitWeights("it gets its weight back when it responds", 2, 2)
}

// No client arrives after the fault, so only a handshake probe can reveal it.
func TestKernelObserveFindsASilentServerWithOpenConnections(t *testing.T) {
	l := newLossLab(t, lossSetup{forward: "dr", scheduler: "rr", handshakes: true, rareChecks: true}).trial(t)
	l.routeGeneratedClients()
	t.Cleanup(l.clearIPVS)
	d := l.run(l.writePolicy(1))
	eventually(t, "all servers are in rotation", func() bool { return len(d.service().Members) == len(lossHosts) })
	l.generator(l.vip(), lossHosts...).establish(1500)

	first := l.servers[0]
	l.awaitResets(first.name, 5)
	before := first.checks.Load()
	l.awaitResets(first.name, 10)
	if accepted := first.checks.Load() - before; accepted > 0 {
		t.Errorf("the server's program accepted %d connections, want it to see no handshake probe", accepted)
	}

	first.fail(serverSilent)
	d.awaitSuspension()
}

// awaitResets waits until a host has received so many more TCP resets. Each handshake probe ends with one.
func (l *lab) awaitResets(host string, count int) {
	l.t.Helper()
	const tcpRST tcpFlags = 1 << 2
	socket := l.rawSocket(host, "ip4:tcp")
	socket.SetReadDeadline(time.Now().Add(servertest.Patience))
	var segment rawSegment
	for count > 0 {
		_, err := socket.ReadBatch([]ipv4.Message{{Buffers: [][]byte{segment[:]}}}, 0)
		if err != nil {
			l.t.Fatalf("waiting for %d more resets on %s: %v", count, host, err)
		}
		if tcpFlags(segment[tcpFlagsAt])&tcpRST != 0 {
			count--
		}
	}
}
