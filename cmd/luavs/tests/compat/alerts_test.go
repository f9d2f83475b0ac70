package compat

import (
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model/problem"
)

// alertingSite has an alert whose cause is gone after the first minutes of virtual time, so that it can later fire only
// by continuing. Its server gets clients only if a report is known.
const alertingSite = `
virtual_server "10.0.0.1:80" {
  real_server "192.168.0.1:80" { name = "web1", check = check.combine {
    check.ttl { ttl = "1h" },
    function(results) return results[1].state == "up" end,
  } },
}
alert "early" { function(is_firing) return is_firing or os.date "!%Y %H:%M" < "2000 00:03" end }
notify.call { name = "pager", function() return true end }
`

// Since 0.15.0, the state has the records of alerts, the pauses of notifiers, and the last report to each check.ttl.
func TestAlertsPausedNotifiersAndReportsAreUsed(t *testing.T) {
	eachRelease(t, "alerts", func(t *testing.T, release string) {
		dir := filepath.Join(release, "alerts")
		if *recording {
			synctest.Test(t, func(t *testing.T) { recordAlerts(t, dir) })
		}

		synctest.Test(t, func(t *testing.T) {
			time.Sleep(5 * time.Minute)
			d := startInVirtualTime(t, dir, copiedState(t, dir))
			defer d.stop()
			d.expect("after the start", 1, []string{"pager"})

			current, err := d.admin.Stream(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			isAlert := func(p problem.Problem) bool { return p.Name == problem.AlertFiring }
			if open := current.Open; !slices.ContainsFunc(open, isAlert) {
				t.Errorf("got the problems %+v, want the alert", open)
			}
		})
	})
}

// recordAlerts records the state directory of a daemon with a firing alert, a paused notifier and a report.
func recordAlerts(t *testing.T, dir string) {
	folder := t.TempDir()
	write(t, filepath.Join(dir, "site.lua"), alertingSite)

	d := startInVirtualTime(t, dir, folder)
	_, reportErr := d.admin.Report(t.Context(), request.Report{Server: "web1", Outcome: "pass"})
	_, pauseErr := d.admin.Pause(t.Context(), request.Pause{Names: []string{"pager"}, For: "1h", Why: "planned work"})
	time.Sleep(time.Minute)
	d.stop()
	if reportErr != nil || pauseErr != nil {
		t.Fatal(reportErr, pauseErr)
	}

	recordState(t, folder, dir)
}
