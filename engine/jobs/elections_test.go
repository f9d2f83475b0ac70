package jobs

import (
	"context"
	"net/netip"
	"testing"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
)

// onTheDot is a schedule with a run at each multiple of a duration.
type onTheDot time.Duration

func (d onTheDot) Next(after time.Time) time.Time {
	return after.Truncate(time.Duration(d)).Add(time.Duration(d))
}

func reportEvery(interval time.Duration) model.Job {
	succeed := func(context.Context) error { return nil }
	tracking := &model.Tracking{ID: "report", Name: "report", CatchUp: time.Hour, Run: succeed}
	return model.Job{Schedule: onTheDot(interval), Tracking: tracking}
}

var (
	listening = vrrp.Status{Name: "web", ID: 1, State: vrrp.Backup}
	master    = vrrp.Status{Name: "web", ID: 1, State: vrrp.Master}
	backup    = vrrp.Status{Name: "web", ID: 1, State: vrrp.Backup, Master: netip.MustParseAddr("10.0.0.2")}
)

func (l *fakeLoop) setVIPs(all ...vrrp.Status) {
	l.env.Elections.VIPs = func() []vrrp.Status { return all }
}

func TestJobsWaitForTheFirstElection(t *testing.T) {
	for _, test := range []struct {
		result vrrp.Status
		wait   time.Duration
	}{{master, time.Second}, {backup, time.Second}, {listening, maxElectionWait}} {
		withLoop(t, func(l *fakeLoop) {
			l.setVIPs()
			l.env.Elections.Expect([]vrrp.Spec{{Name: "web", ID: 1}, {Name: "an announce"}})
			l.Start(reportEvery(time.Second))
			l.expectRunning(2*time.Second, 0)
			l.setVIPs(listening)
			l.expectRunning(2*time.Second, 0)

			l.setVIPs(test.result)
			l.expectRunning(test.wait, 1)
		})
	}
}

func TestARunThatAMasterDefersAndABackupCatchesUpIsAWarning(t *testing.T) {
	for _, test := range []struct {
		before, after vrrp.Status
		wantWarnings  int
	}{{master, backup, 1}, {master, master, 0}, {backup, backup, 0}} {
		withLoop(t, func(l *fakeLoop) {
			l.setVIPs(test.before)
			l.env.IsStopping = func() bool { return true }
			l.Start(reportEvery(time.Hour))
			l.expectRunning(time.Hour+time.Minute, 0)
			l.StopAll()

			l.setVIPs(test.after)
			l.env.IsStopping = func() bool { return false }
			l.Start(reportEvery(time.Hour))
			l.expectRunning(time.Second, 1)
			l.running[0](t.Context())

			if got := l.env.JobLog.Problems("site.lua", time.Now()); len(got) != test.wantWarnings {
				l.t.Errorf("%s, then %s: got %v, want %d warnings", test.before.State, test.after.State, got, test.wantWarnings)
			}
		})
	}
}
