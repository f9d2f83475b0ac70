//go:build kernel && soak

package e2e

import (
	"testing"
	"time"
)

const (
	// meanKeepAlive is how long the clients in this file keep their connections open, on average.
	meanKeepAlive = 10 * time.Second

	// After keepAliveWarmUp, connections close about as fast as they open. It is a multiple of checkInterval.
	keepAliveWarmUp = 3 * meanKeepAlive
)

// A keepAliveRow is a load balancer with a scheduler.
type keepAliveRow struct {
	name      string
	start     func(*lossLab)
	scheduler string
}

var keepAliveDirectors = []keepAliveRow{
	{"keepalived", (*lossLab).startKeepalived, "rr"},
	{"keepalived", (*lossLab).startKeepalived, "wlc"},
	{"observe", (*lossLab).startLuaVS, "rr"},
	{"handshakes", (*lossLab).startWithHandshakes, "rr"},
	{"handshakes", (*lossLab).startWithHandshakes, "wlc"},
}

func (l *lossLab) startWithHandshakes() {
	l.handshakes = true
	l.startLuaVS()
}

// TestKernelLossWithKeepAlive counts the requests that fail if the connection counts do not reveal the fault.
func TestKernelLossWithKeepAlive(t *testing.T) {
	printRow("Failed requests with keep-alive, 30 a second", "Scheduler", serverSilent)
	haproxy := keepAliveRow{"HAProxy", (*lossLab).startHAProxy, "rr"}
	for _, row := range append(keepAliveDirectors, haproxy) {
		t.Run(row.name+", "+row.scheduler, func(t *testing.T) {
			l := newLossLab(t, lossSetup{forward: "nat", scheduler: row.scheduler, observe: true})
			printRow(row.name, row.scheduler, l.medianOf((*lossLab).lostWithKeepAlive, row.start, serverSilent))
		})
	}
}

func (l *lossLab) lostWithKeepAlive(how serverFault, phase time.Duration, seed uint64) int {
	clients := l.startTraffic(clientProfile{rate: 30, timeout: time.Second, meanStay: meanKeepAlive}, seed)
	time.Sleep(keepAliveWarmUp + phase)
	if failed := len(clients.failures()); failed > 0 {
		l.t.Fatalf("%d requests failed before the fault", failed)
	}
	l.servers[0].fail(how)
	l.awaitRemoval()
	return clients.stop()
}

// TestKernelLossOnABusySite measures for how long a silent server gets clients, among 20,000 open connections.
func TestKernelLossOnABusySite(t *testing.T) {
	printRow("A silent server with keep-alive, 2,000 a second", "Scheduler", "Milliseconds for which it gets clients")
	for _, row := range keepAliveDirectors {
		t.Run(row.name+", "+row.scheduler, func(t *testing.T) {
			l := newLossLab(t, lossSetup{forward: "dr", scheduler: row.scheduler, observe: true})
			l.routeGeneratedClients()
			printRow(row.name, row.scheduler, l.medianOf((*lossLab).millisecondsOfLoss, row.start, serverSilent))
		})
	}
}

func (l *lossLab) millisecondsOfLoss(how serverFault, phase time.Duration, seed uint64) int {
	const clientsPerSecond = 2000
	l.t.Cleanup(l.clearIPVS)
	generator := l.generator(l.vip(), lossHosts...)
	l.awaitServersUp()
	clients := generator.start(clientsPerSecond, meanKeepAlive, seed)
	time.Sleep(keepAliveWarmUp + phase)

	failedAt := time.Now()
	l.servers[0].fail(how)
	l.awaitRemoval()
	_, lost := clients.stop()
	if len(lost) == 0 {
		l.t.Fatal("no client was sent to the failed server")
	}
	return int(lost[len(lost)-1].Sub(failedAt).Milliseconds())
}
