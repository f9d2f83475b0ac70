package vrrp

import (
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

// withEachPair runs a test for each kind of pair of proxies, once that has a master and a backup.
func withEachPair(t *testing.T, test func(t *testing.T, w *segment, first, second *wiredWorker)) {
	const unfit = "too few servers"
	eligibilityes := map[string][2]string{"both": {}, "only the master": {"", unfit}, "neither": {unfit, unfit}}
	for eligible, reasons := range eligibilityes {
		for _, priority := range []uint8{0, usualPriority} {
			for _, hosts := range [][2]byte{{2, 3}, {3, 2}} {
				play := func(t *testing.T) {
					spec := testSpec(3)
					spec.Priority = priority
					w := &segment{forwarder: DaemonForwards}
					for i, n := range hosts {
						w.start(n, assignment{Spec: spec, Fitness: eligibility{Known: true, Unfit: reasons[i]}})
						w.pass(10 * time.Second)
					}
					test(t, w, w.workers[0], w.workers[1])
					w.stop()
					if t.Failed() {
						t.Log(w.history)
					}
				}
				name := fmt.Sprintf("%s eligible, priority %d, master %d", eligible, priority, hosts[0])
				t.Run(name, func(t *testing.T) { synctest.Test(t, play) })
			}
		}
	}
}

func expectStates(t *testing.T, when string, w *segment, want ...string) {
	t.Helper()
	var got []string
	for _, d := range w.workers {
		state, _ := d.state()
		got = append(got, state)
	}
	expect(t, "states "+when, got, want)
}

// Any backup replaces a proxy that no longer forwards, and only a stop makes that a planned failover.
func TestABackupReplacesAProxyThatHasEnded(t *testing.T) {
	ends := map[string]func(*wiredWorker){
		"stop":   func(d *wiredWorker) { d.received <- instructions{Kind: leaveVIPs} },
		"kill":   func(d *wiredWorker) { d.failed <- io.EOF },
		"freeze": func(*wiredWorker) {},
	}
	for name, end := range ends {
		t.Run(name, func(t *testing.T) {
			withEachPair(t, func(t *testing.T, w *segment, first, second *wiredWorker) {
				first.isSilent = true
				end(first)
				w.pass(12 * time.Second)

				expectStates(t, "afterwards", w, Backup, Master)
				_, takeOver := second.state()
				expect(t, "the failover is planned", takeOver.IsPlanned, name == "stop")
			})
		})
	}
}

// The clients of a stalled master wait in its queue, so only a backup that is eligible is the better choice.
func TestAShortFreezeMovesTheVIPsOnlyToAnEligibleBackup(t *testing.T) {
	withEachPair(t, func(t *testing.T, w *segment, first, second *wiredWorker) {
		first.isSilent = true
		w.pass(9 * time.Second)

		_, takeOver := second.state()
		expect(t, "the backup has taken over", takeOver.Kind == Master, second.isEligible)
		expect(t, "the failover is planned", takeOver.IsPlanned, false)
	})
}

func TestAFrozenProxyTakesNoVIPs(t *testing.T) {
	withEachPair(t, func(t *testing.T, w *segment, first, second *wiredWorker) {
		second.isSilent = true
		w.pass(5 * time.Second)
		first.isSilent = true
		w.pass(20 * time.Second)
		expectStates(t, "while both are frozen", w, Master, Backup)

		second.isSilent = false
		w.pass(2 * time.Second)
		expectStates(t, "once the backup continues", w, Backup, Master)
	})
}

func TestAFrozenProxyThatNobodyHasReplacedStaysMaster(t *testing.T) {
	for name, order := range map[string][]int{"the master continues first": {0, 1}, "the backup continues first": {1, 0}} {
		t.Run(name, func(t *testing.T) {
			withEachPair(t, func(t *testing.T, w *segment, first, second *wiredWorker) {
				second.isSilent = true
				w.pass(5 * time.Second)
				first.isSilent = true
				w.pass(20 * time.Second)

				for _, i := range order {
					w.workers[i].isSilent = false
					w.pass(heartbeatEvery)
				}
				w.pass(20 * time.Second)

				expectStates(t, "once both continue", w, Master, Backup)
				_, takeOver := second.state()
				expect(t, "the backup has been master", takeOver.Kind == Master, false)
			})
		})
	}
}
