package monitor

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestAnActionWaitsOnlySoLongForAResult(t *testing.T) {
	m := monitorAfter(checkEvery(time.Hour), refused)
	due := m.At().Add(time.Minute)

	expect(t, "waiting just after the failure", m.Postpones(m.At(), m.At()), false)
	expect(t, "waiting during the run", m.Postpones(due, due.Add(m.check.Timeout)), true)
	expect(t, "waiting for a run that never ends", m.Postpones(due, due.Add(time.Minute)), false)
}

func TestASparedDirectorChecksBeforeItActs(t *testing.T) {
	for _, isHealthy := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, refused, refused, refused)
			d := c.spared()
			d.runs = 0
			if isHealthy {
				d.finds = passed
			}
			due := time.Now()
			expect(t, "waiting with an old verdict", d.monitor.Postpones(due, due), true)

			d.monitor.RunFor(due)
			c.settle()

			expect(t, "the runs", d.runs, 1)
			expect(t, "waiting for the other votes", d.monitor.Postpones(due, due.Add(voteLag)), isHealthy)
			expect(t, "waiting when it is outvoted", d.monitor.Postpones(due, due.Add(time.Minute)), false)
		})
	}
}

func TestAnOutvotedDirectorActsOnAFreshVerdict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newClusterDownIf(t, 1, passed, passed, passed)
		d := c[slices.IndexFunc(c, func(d *director) bool { return !d.monitor.isResting() })]
		for _, other := range c {
			other.finds = refused
		}
		d.finds = passed
		for range settleSeconds {
			if d.monitor.State() == stateUp {
				c.passSecond()
			}
		}
		due := time.Now()
		expect(t, "the state", d.monitor.State(), stateDown)
		expect(t, "waiting for the first repair", d.monitor.Postpones(due, due), false)

		d.monitor.Repaired(due, time.Hour)
		c.settle()

		due = time.Now()
		expect(t, "waiting for the second", d.monitor.Postpones(due, due), true)
	})
}

func TestASparedDirectorDatesTheLastPassByTheVerdict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, passed, passed, passed)
		crash := time.Now()
		for _, d := range c {
			d.finds = refused
		}

		c.settle()

		lastWell := c.spared().monitor.lastWell()
		expect(t, "that the last pass is near the crash", lastWell.Sub(crash).Abs() < voteLag, true)
	})
}
