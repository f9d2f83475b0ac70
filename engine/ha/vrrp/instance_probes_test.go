package vrrp

import (
	"fmt"
	"testing"
	"time"
)

func TestAMasterReportsARivalUntilItIsGone(t *testing.T) {
	withWorker(t, func(t *testing.T, w *testWorker) {
		own := macOf(5)
		w.setRivals(own, macOf(9))
		w.becomeMaster(testSpec(3))
		expectText(t, "problems", w.problems(), "02:00:00:00:00:09 answers for 10.0.0.1 too")
		expect(t, "state", w.status().State, Master)

		w.setRivals(own)
		pass(2 * time.Second)
		expect(t, "problems once it is gone", w.problems(), "")
		expect(t, "announcements once it is gone", w.takeCalls("announce"), []string{announceVIP})
	})
}

// deafSpec returns a spec whose adverts need an interface that does not exist.
func deafSpec() Spec {
	spec := testSpec(3)
	spec.Interface = "cable"
	return spec
}

func TestADeafBackupTakesOverOnlyIfNoHostAnswers(t *testing.T) {
	withWorker(t, func(t *testing.T, w *testWorker) {
		w.setRivals(macOf(9))
		w.declare(deafSpec())
		pass(10 * time.Second)
		expect(t, "moves while a host answers", w.status().Moves, 0)
		expectText(t, "problems", w.problems(), "there is no interface cable, so no advertisements pass")

		w.setRivals()
		pass(down100)
		expect(t, "state once none does", w.status().State, Master)
	})
}

func TestOfTwoDeafMastersTheOneWithTheLowerMACStepsDownFirst(t *testing.T) {
	for rival, want := range map[byte][]string{6: {Backup, Backup, Backup}, 4: {Master, Master, Backup}} {
		withWorker(t, func(t *testing.T, w *testWorker) {
			w.becomeMaster(deafSpec())

			w.setRivals(macOf(rival))
			var states []string
			for range want {
				pass(time.Second)
				states = append(states, w.status().State)
			}

			expect(t, fmt.Sprint("states after each answer of ", macOf(rival)), states, want)
		})
	}
}

func TestADeafMasterAnnouncesOnlyAfterARival(t *testing.T) {
	withWorker(t, func(t *testing.T, w *testWorker) {
		w.becomeMaster(deafSpec())
		w.setRivals(macOf(4))
		pass(time.Second)

		w.setRivals()
		pass(5 * time.Second)

		expect(t, "announcements", w.takeCalls("announce"), []string{announceVIP})
	})
}
