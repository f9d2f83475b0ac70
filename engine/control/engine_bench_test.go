package control

import (
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/internal/testkit/ipvstest"
)

// BenchmarkResult measures a check result that changes no state, which is the most frequent work of a loop.
func BenchmarkResult(b *testing.B) {
	l := idleLoop(b.Context())
	l.activate(farm(passes))
	l.runCycle()
	decl := l.services.declared[ipvstest.VIP(1)].roster.Listed()[0].Checks()[0]
	now := time.Now()

	b.ReportAllocs()
	for b.Loop() {
		l.monitors.Report(decl, check.Result{Outcome: check.Pass}, now)
		l.runCycle()
	}
}

// BenchmarkStateChange measures a result that takes one of a service's thousand servers down, or brings it up.
func BenchmarkStateChange(b *testing.B) {
	l := idleLoop(b.Context())
	l.activate(sharingFarm(1, 1000, farmCheck(passes)))
	l.runCycle()
	servers := l.services.servers()
	l.reportPasses(servers)
	decl := servers[0].Checks()[0]
	outcomes := []check.Outcome{check.Fail, check.Pass}
	now := time.Now()

	b.ReportAllocs()
	for n := 0; b.Loop(); n++ {
		l.monitors.Report(decl, check.Result{Outcome: outcomes[n%2]}, now)
		l.runCycle()
	}
}

// BenchmarkSharedResult measures a result that changes no state, of a check that 2,000 services share.
func BenchmarkSharedResult(b *testing.B) {
	shared := farmCheck(passes)
	shared.Shared = true
	l := idleLoop(b.Context())
	l.activate(sharingFarm(2000, 1, shared))
	l.runCycle()
	decl := l.services.servers()[0].Checks()[0]
	now := time.Now()

	b.ReportAllocs()
	for b.Loop() {
		l.monitors.Report(decl, check.Result{Outcome: check.Pass}, now)
		l.runCycle()
	}
}

// BenchmarkReload measures the reload of an unchanged config with 2,000 services of five servers each.
func BenchmarkReload(b *testing.B) {
	config := sharingFarm(2000, 5, tcpCheck(0))
	l := idleLoop(b.Context())
	l.activate(config)
	l.runCycle()

	for b.Loop() {
		l.activate(config)
		l.runCycle()
	}
}
