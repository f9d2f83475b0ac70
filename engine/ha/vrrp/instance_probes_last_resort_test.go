package vrrp

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

var withDeadService = eligibility{Known: true, Unfit: "the tracked check is down"}

func TestAStoppedMasterKeepsTheVIPsFromAnIneligibleBackupUntilItsHostIsGone(t *testing.T) {
	withPriority := testSpec(3)
	withPriority.Priority = usualPriority
	for name, tt := range map[string]struct {
		spec   Spec
		backup eligibility
	}{
		"its service is dead":     {testSpec(3), withDeadService},
		"the same, with priority": {withPriority, withDeadService},
		"it lacks a farm":         {testSpec(3), serving("SL")},
	} {
		t.Run(name, func(t *testing.T) {
			withKernelPair(t, tt.spec, serving("SS"), tt.backup, func(t *testing.T, w *segment, first, second *wiredWorker) {
				first.exit(instructions{Kind: leaveVIPs})
				w.pass(time.Minute)

				expect(t, "who has the VIP", w.holders(), []bool{true, false})
				expect(t, "its lifetime", first.lastLifetime(), 0)
				expect(t, "moves of the backup", second.lastStatus().Moves, 0)
				expect(t, "it reports the stopped holder", second.lastStatus().LeftToStopped, true)
				expect(t, "its master", second.lastStatus().Master.IsValid(), false)
				expectText(t, "its reason", second.lastStatus().Reason, "02:00:00:00:00:02 still answers for 10.0.0.1")

				first.unplug()
				w.pass(4500 * time.Millisecond)
				expect(t, "state once the host is gone", second.lastStatus().State, Master)
				expect(t, "it still reports the stopped holder", second.lastStatus().LeftToStopped, false)
			})
		})
	}
}

func TestABackupThatHasMerelyYieldedRelievesAStoppingMaster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &segment{forwarder: KernelForwards}
		first := w.start(2, assignment{Spec: testSpec(3), Fitness: serving("S")})
		w.pass(10 * time.Second)
		second := w.start(3, assignment{Spec: testSpec(3), Fitness: serving("S"), Yield: Yield{Since: time.Now(), By: "root"}})
		w.pass(time.Minute)

		first.exit(instructions{Kind: leaveVIPs})
		w.pass(5 * time.Second)

		expect(t, "who has the VIP", w.holders(), []bool{false, true})
		second.exit(instructions{Kind: leaveVIPs})
		w.stop()
	})
}

func TestABackupThatHasMerelyYieldedRelievesOnlyAMasterThatCannotServe(t *testing.T) {
	yield := Yield{Since: time.Now(), By: "root"}
	failing := serving("S")
	failing.Failing = true
	for name, tt := range map[string]struct {
		master assignment
		backup eligibility
		moves  bool
	}{
		"the master's service dies":     {assignment{Fitness: withDeadService}, serving("S"), true},
		"the master serves":             {assignment{Fitness: serving("S")}, serving("S"), false},
		"the master yields too":         {assignment{Fitness: serving("S"), Yield: yield}, serving("S"), false},
		"both services die":             {assignment{Fitness: withDeadService}, withDeadService, false},
		"the backup's servers fail too": {assignment{Fitness: withDeadService}, failing, false},
	} {
		// Both directors have the same priority, and the address would decide a tie.
		for _, hosts := range [][2]byte{{2, 3}, {3, 2}} {
			t.Run(fmt.Sprint(name, hosts), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					w := &segment{forwarder: KernelForwards}
					healthy := assignment{Spec: testSpec(3), Fitness: serving("S")}
					first := w.start(hosts[0], healthy)
					w.pass(10 * time.Second)
					second := w.start(hosts[1], assignment{Spec: testSpec(3), Fitness: tt.backup, Yield: yield})
					w.pass(time.Minute)

					tt.master.Spec = testSpec(3)
					first.received <- instructions{All: []assignment{tt.master}, Forwarder: KernelForwards}
					w.pass(6 * time.Second)
					expect(t, "who has the VIP", w.holders(), []bool{!tt.moves, tt.moves})
					moves := second.lastStatus().Moves
					w.pass(time.Minute)
					expect(t, "moves a minute later", second.lastStatus().Moves, moves)

					first.received <- instructions{All: []assignment{healthy}, Forwarder: KernelForwards}
					w.pass(3 * time.Second)
					expect(t, "who has it once the first can serve", w.holders(), []bool{true, false})
					first.exit(instructions{Kind: leaveVIPs})
					second.exit(instructions{Kind: leaveVIPs})
					w.stop()
				})
			})
		}
	}
}

func TestTwoLostProbesDoNotEndTheWaitOfAnIneligibleBackup(t *testing.T) {
	withKernelPair(t, testSpec(3), serving("S"), withDeadService, func(t *testing.T, w *segment, first, second *wiredWorker) {
		second.lostProbes.Store(unansweredUntilVacant - 1)

		first.exit(instructions{Kind: leaveVIPs})
		w.pass(time.Minute)

		expect(t, "who has the VIP", w.holders(), []bool{true, false})
	})
}

func TestAnEligibleBackupRelievesAStoppingMasterImmediately(t *testing.T) {
	withKernelPair(t, testSpec(3), serving("S"), serving("S"), func(t *testing.T, w *segment, first, second *wiredWorker) {
		first.exit(instructions{Kind: leaveVIPs})
		w.pass(heartbeatEvery)

		expect(t, "who has the VIP", w.holders(), []bool{false, true})
	})
}

// A takeover after the master has given up waiting would leave the VIP on both, as in a routed network.
func TestProbesThatCannotReachTheMasterDoNotMakeAHandOverLate(t *testing.T) {
	for _, every := range []time.Duration{100 * time.Millisecond, time.Second, 2 * time.Second} {
		spec := testSpec(3)
		spec.Every = every
		withKernelPair(t, spec, serving("S"), withDeadService, func(t *testing.T, w *segment, first, second *wiredWorker) {
			second.lostProbes.Store(1000)

			first.exit(instructions{Kind: leaveVIPs})
			w.pass(10 * time.Second)

			expect(t, "who has the VIP with every = "+every.String(), w.holders(), []bool{false, true})
		})
	}
}

func TestAMasterThatDeletesItsVirtualServersLeavesTheVIPsToAnyBackup(t *testing.T) {
	for _, backup := range []eligibility{withDeadService, serving("SL")} {
		withKernelPair(t, testSpec(3), serving("SS"), backup, func(t *testing.T, w *segment, first, second *wiredWorker) {
			first.exit(instructions{Kind: leaveVIPs, Withdraw: true})
			w.pass(8 * time.Second)

			expect(t, "who has the VIP", w.holders(), []bool{false, true})
		})
	}
}

func TestAnIneligibleBackupReplacesASilentMasterAlthoughARouterAnswers(t *testing.T) {
	for name, before := range map[string]func(w *segment){
		"in a pair": func(*segment) {},
		"just after another backup has stopped": func(w *segment) {
			third := w.start(4, assignment{Spec: testSpec(3), Fitness: withDeadService})
			w.pass(10 * time.Second)
			third.exit(instructions{Kind: leaveVIPs})
		},
	} {
		withKernelPair(t, testSpec(3), serving("S"), withDeadService, func(t *testing.T, w *segment, first, second *wiredWorker) {
			w.hasProxyARP.Store(true)
			before(w)

			first.unplug()
			w.pass(4500 * time.Millisecond)

			expect(t, "state "+name, second.lastStatus().State, Master)
		})
	}
}

func TestAnIneligibleDirectorTakesTheVIPsAtAColdStartAlthoughARouterAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &segment{forwarder: KernelForwards}
		w.hasProxyARP.Store(true)

		only := w.start(2, assignment{Spec: testSpec(3), Fitness: withDeadService})
		w.pass(4500 * time.Millisecond)

		expect(t, "who has the VIP", w.holders(), []bool{true})
		only.exit(instructions{Kind: leaveVIPs})
		w.stop()
	})
}

// The VIPs vanish after a flush, or expire if the interval is too long for the master to await a successor.
func TestAnIneligibleBackupTakesOverWithinAnIntervalOnceTheHolderLetsGo(t *testing.T) {
	for _, every := range []time.Duration{time.Second, 3 * time.Second} {
		spec := testSpec(3)
		spec.Every = every
		withKernelPair(t, spec, serving("S"), withDeadService, func(t *testing.T, w *segment, first, second *wiredWorker) {
			first.exit(instructions{Kind: leaveVIPs})
			w.pass(10 * time.Second)
			expect(t, "who has the VIP after the stop", w.holders(), []bool{true, false})

			first.hasVIP.Store(false)
			w.pass(every + 500*time.Millisecond)

			expect(t, "who has the VIP with every = "+every.String(), w.holders(), []bool{false, true})
		})
	}
}
