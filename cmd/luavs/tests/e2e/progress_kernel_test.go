//go:build kernel

package e2e

import (
	"os"
	"slices"
)

// A test shows that something does not happen by waiting until the daemon has had its chances to do it. These waits
// count the chances, so they last longer on a slower machine.

// resyncs returns how often the daemon has read IPVS since it was launched. See [resyncReporter].
func (d *daemon) resyncs() int {
	d.l.t.Helper()
	info, err := os.Stat(d.resyncsFile())
	if err != nil {
		d.l.t.Fatal(err)
	}
	return int(info.Size())
}

func (d *daemon) resyncsFile() string { return d.log + ".resyncs" }

// awaitResyncs waits until the daemon has begun and finished so many more resyncs.
func (d *daemon) awaitResyncs(count int) {
	d.l.t.Helper()
	want := d.resyncs() + count + 1 // one is known to be finished when the next begins
	eventually(d.l.t, "the daemon reads IPVS", func() bool { return d.resyncs() >= want })
}

// awaitChecks waits until each check has run so many more times.
func (d *daemon) awaitChecks(count uint64) {
	d.l.t.Helper()
	before := d.checkRuns()
	if len(before) == 0 {
		d.l.t.Fatal("the daemon has no checks to wait for")
	}
	eventually(d.l.t, "the checks run", func() bool {
		return slices.EqualFunc(d.checkRuns(), before, func(now, before uint64) bool { return now >= before+count })
	})
}

// checkRuns returns how often each check has run.
func (d *daemon) checkRuns() (runs []uint64) {
	d.l.t.Helper()
	for _, service := range d.services() {
		for _, server := range service.Servers {
			for _, c := range server.Checks {
				runs = append(runs, c.Runs)
			}
		}
	}
	return runs
}
