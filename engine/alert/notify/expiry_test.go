package notify

import (
	"testing"
	"time"
)

// runForSixWeeks outlasts the month after which a saved value expires. To stay quick, it calls Run only four times a
// day. Afterwards the clock and the transcript of the rig start again.
func (r *rig) runForSixWeeks() {
	const sixWeeks = 6 * 7 * 24 * time.Hour
	for time.Since(r.start) < sixWeeks {
		r.runErr = r.notifier.Run(r.t.Context())
		time.Sleep(6 * time.Hour)
	}
	r.start = time.Now()
	r.transcript = nil
}

// Each expected message begins with the time since the six weeks ended. By default, a notifier gathers for 10 seconds.
func TestWhatANotifierHasSavedLastsAsLongAsItRuns(t *testing.T) {
	runScenarios(t, []scenario{
		{
			rule: "a reload does not repeat an old problem",
			script: func(r *rig) {
				r.setOpen(serverDown("shop", 1))
				r.runForSixWeeks()
				r.reload()
			},
			want: nil,
		},
		{
			rule:   "a problem that is sent again every hour is resolved after a reload",
			fields: `refresh = "1h"`,
			script: func(r *rig) {
				r.setOpen(serverDown("shop", 1))
				r.runForSixWeeks()
				r.endProblems()
				r.reload()
			},
			want: []string{"0s Resolved: web1 in shop up again"},
		},
		{
			rule: "an old problem of the director is resolved after a reload",
			script: func(r *rig) {
				r.setOpen(isolated())
				r.runForSixWeeks()
				r.endProblems()
				r.reload()
			},
			want: []string{"10s Resolved: the director reaches servers again"},
		},
		{
			rule: "an old problem that a VRRP master has reported is resolved after a reload",
			script: func(r *rig) {
				r.become(asMaster)
				r.setOpen(serverDown("shop", 1))
				r.runForSixWeeks()
				r.endProblems()
				r.reload()
			},
			want: []string{"10s Resolved: web1 in shop up again"},
		},
		{
			rule: "an old note that could not be delivered is sent after a reload",
			script: func(r *rig) {
				r.failWith(errUnreachable)
				r.notifier.Add("backup failed")
				r.runForSixWeeks()
				r.acceptAll()
				r.reload()
			},
			want: []string{"10s backup failed"},
		},
	})
}

func TestAnOldFailureRemainsAProblemAfterAReload(t *testing.T) {
	withNotifier(t, "", func(t *testing.T, r *rig) {
		r.failWith(errUnreachable)
		r.setOpen(serverDown("shop", 1))
		r.runUntil(time.Minute)
		r.endProblems()

		r.runForSixWeeks()
		r.reload()
		r.runUntil(time.Minute)

		wantError(t, r.runErr, "unreachable; this remains a problem")
	})
}

func TestWhatARemovedNotifierHasSavedExpiresAfterAMonth(t *testing.T) {
	withNotifier(t, "", func(t *testing.T, r *rig) {
		r.setOpen(serverDown("shop", 1))
		r.runUntil(time.Minute)

		// This replaces the notifier with one for other virtual servers. That has another ID, so it neither inherits
		// nor renews the saved values. It can list them, because all notifiers of a policy share one store.
		r.load(`services = "blog"`)
		savedAtRemoval := r.notifier.storedValues().Names("")
		r.runForSixWeeks()
		savedLater := r.notifier.storedValues().Names("")

		if len(savedAtRemoval) == 0 {
			t.Error("got no saved values right after the removal, want some")
		}
		if len(savedLater) > 0 {
			t.Errorf("got the saved values %q after six weeks, want none", savedLater)
		}
	})
}
