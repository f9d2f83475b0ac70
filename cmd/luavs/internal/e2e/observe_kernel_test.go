//go:build kernel

package e2e

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// fewLost is far from both results: with observe up to about 20 requests fail, and without it over 150.
const fewLost = 60

// earlyPhase leaves most of the check interval until the next scheduled check.
const earlyPhase = checkInterval / 10

// suspensions returns how often the daemon has suspended a server since it was launched.
func (d *daemon) suspensions() int { return strings.Count(d.logged(), "server suspect") }

func TestKernelObserveSavesRequests(t *testing.T) {
	for _, c := range []struct {
		name  string
		setup lossSetup
		fault serverFault
		flags []string
	}{
		{"NAT with wlc", lossSetup{forward: "nat", scheduler: "wlc", observe: true}, serverKilled, nil},
		{"DR with IPv6", lossSetup{forward: "dr", scheduler: "rr", ipv6: true, observe: true}, serverSilent, nil},
		{"proxy", lossSetup{forward: "nat", scheduler: "rr", observe: true}, serverSilent, []string{"--dataplane", "proxy"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newLossLab(t, c.setup).trial(t)
			d := l.run(l.writePolicy(1), c.flags...)
			lost := l.lost(c.fault, earlyPhase, 1)
			t.Logf("%d requests failed", lost)
			if lost >= fewLost {
				t.Errorf("a %s server cost %d requests, want fewer than %d", c.fault, lost, fewLost)
			}
			if d.suspensions() == 0 {
				t.Error("no suspension was logged")
			}
		})
	}
}

func TestKernelObserveLosesOnlyRequestsInFlight(t *testing.T) {
	expectOnlyRequestsInFlightToFail(t, "nat")
}

func TestExtendedKernelObserveLosesOnlyRequestsInFlightWithDirectRouting(t *testing.T) {
	expectOnlyRequestsInFlightToFail(t, "dr")
}

// expectOnlyRequestsInFlightToFail disconnects a server under patient clients. The server has weight 0 by the time
// that they repeat their SYN, and with expire_nodest_conn the kernel then chooses another server for them.
func expectOnlyRequestsInFlightToFail(t *testing.T, forward string) {
	setup := lossSetup{forward: forward, scheduler: "rr", observe: true, patient: true, expireNodestConn: true}
	l := newLossLab(t, setup).trial(t)
	d := l.run(l.writePolicy(1))

	clients := l.failUnderTraffic(serverSilent, earlyPhase, 1)
	fault := time.Now()
	eventually(t, time.Minute, "the silent server is suspended", func() bool { return d.suspensions() > 0 })
	clients.stop()

	for _, began := range clients.failures() {
		if began.After(fault) {
			t.Errorf("a request failed that began %v after the fault, want only earlier ones to fail", began.Sub(fault))
		}
	}
}

func TestExtendedKernelObserveAcrossReloadAndRestart(t *testing.T) {
	l := newLossLab(t, lossSetup{forward: "nat", scheduler: "wrr", observe: true, neverDown: true}).trial(t)
	d := l.run(l.writePolicy(1))
	failing, healthy := l.addrOf("web1"), l.addrOf("web2")
	awaitWeights := func(what string, ofFailing, ofHealthy int) {
		t.Helper()
		eventually(t, time.Minute, what, func() bool {
			weights := l.weights()
			return len(weights) == len(lossHosts) && weights[failing] == ofFailing && weights[healthy] == ofHealthy
		})
	}
	clients := l.failUnderTraffic(serverFrozen, earlyPhase, 1)
	awaitWeights("the frozen server is suspended", 0, 1)

	l.writePolicy(2)
	awaitWeights("it stays suspended across a reload", 0, 2)
	<-time.After(checkInterval)
	if lost := clients.stop(); lost >= fewLost {
		t.Errorf("the fault and a reload cost %d requests, want fewer than %d", lost, fewLost)
	}

	d.restart(syscall.SIGKILL)
	clients = l.arrive(l.vip(), impatientClients, 2)
	<-time.After(2 * checkInterval)
	if weights := l.weights(); weights[failing] != 0 || weights[healthy] != 2 { // the first check may have removed it
		t.Errorf("after a restart the weights are %v, want none for %s alone", weights, failing)
	}
	if lost := clients.stop(); lost >= fewLost {
		t.Errorf("a restart cost %d requests, want fewer than %d", lost, fewLost)
	}

	l.servers[0].frozen.Store(false)
	awaitWeights("it gets its weight back when it responds", 2, 2)
}
