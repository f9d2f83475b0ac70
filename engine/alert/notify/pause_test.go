package notify

import (
	"slices"
	"testing"
	"time"

	"luavs/engine/model"
)

// pauseFor does what luavs pause does.
func (r *rig) pauseFor(d time.Duration) {
	r.t.Helper()
	if err := r.notifier.Pause.Set(&model.Pause{Since: time.Now(), Until: time.Now().Add(d)}); err != nil {
		r.t.Fatal(err)
	}
}

// expectAlerts runs the notifier until a time after the start, and compares the alerts that have arrived meanwhile. A
// repetition of the previous alert counts only once if the notifier refreshes.
func (r *rig) expectAlerts(until time.Duration, want ...string) {
	r.t.Helper()
	r.runUntil(until)
	var got []string
	for _, m := range r.accepted {
		for _, a := range m.Alerts {
			got = append(got, a.Kind+" "+a.Service)
		}
	}
	r.accepted = nil
	if r.notifier.settings.RefreshInterval > 0 {
		got = slices.Compact(got)
	}
	if !slices.Equal(got, want) {
		r.t.Errorf("until %v: got the alerts %q, want %q", until, got, want)
	}
}

func TestAPausedNotifierReportsNothingNew(t *testing.T) {
	const pauseEnd, testEnd = 10 * time.Minute, 20 * time.Minute
	// pauseAfterAMinute lets the notifier send what is due, and then pauses it until pauseEnd.
	pauseAfterAMinute := func(r *rig, want ...string) {
		r.t.Helper()
		r.expectAlerts(time.Minute, want...)
		r.pauseFor(pauseEnd - time.Minute)
	}

	for _, tt := range []struct {
		rule, fields string
		script       func(*rig)
	}{
		{"an outage that outlasts the pause is sent once, soon after it", "", func(r *rig) {
			pauseAfterAMinute(r)
			shop := serviceDown("shop")
			r.setOpen(shop, serviceDown("blog"))
			r.expectAlerts(5 * time.Minute)
			r.setOpen(shop)
			r.reload()
			r.expectAlerts(pauseEnd)
			r.expectAlerts(pauseEnd+DefaultGather, "problem shop")
			r.expectAlerts(testEnd)
		}},
		{"so is a warning, although no problem changes", "", func(r *rig) {
			pauseAfterAMinute(r)
			r.setOpen(serverDown("shop", 1))
			r.expectAlerts(pauseEnd)
			r.expectAlerts(pauseEnd+3*DefaultGather, "problem shop")
		}},
		{"an outage that ends together with the pause is not sent", "", func(r *rig) {
			pauseAfterAMinute(r)
			r.setOpen(serviceDown("shop"))
			r.expectAlerts(pauseEnd + DefaultGather/2)
			r.endProblems()
			r.expectAlerts(testEnd)
		}},
		{"a reported problem is refreshed and resolved, and its return is new", `refresh = "1m"`, func(r *rig) {
			shop := serviceDown("shop")
			r.setOpen(shop)
			pauseAfterAMinute(r, "problem shop")
			r.setOpen(shop, serviceDown("blog"))
			r.expectAlerts(3*time.Minute, "problem shop")
			r.expectAlerts(5*time.Minute, "problem shop")
			r.endProblems()
			r.expectAlerts(6*time.Minute, "resolved shop")
			r.setOpen(serviceDown("shop"))
			r.expectAlerts(pauseEnd)
			r.expectAlerts(testEnd, "problem shop")
		}},
		{"an escalation waits", "", func(r *rig) {
			lostQuorum := quorumLost()
			r.setOpen(lostQuorum)
			pauseAfterAMinute(r, "problem shop")
			r.setOpen(worsened(lostQuorum))
			r.expectAlerts(pauseEnd)
			r.expectAlerts(testEnd, "problem shop")
		}},
		{"so does the spread of a finding", "", func(r *rig) {
			r.setOpen(noRoute("shop"))
			pauseAfterAMinute(r, "problem ")
			r.setOpen(noRoute("shop", "blog"))
			r.expectAlerts(pauseEnd)
			r.expectAlerts(testEnd, "problem ")
		}},
		{"a reported finding is resolved, even if the news of its spread has not arrived", "", func(r *rig) {
			r.setOpen(noRoute("shop"))
			r.expectAlerts(time.Minute/2, "problem ")
			r.failWith(errUnreachable)
			r.setOpen(noRoute("shop", "blog"))
			pauseAfterAMinute(r)
			r.acceptAll()
			r.endProblems()
			r.expectAlerts(pauseEnd, "resolved ")
			r.expectAlerts(testEnd)
		}},
		{"an undelivered outage waits, and is dropped if it ends", "", func(r *rig) {
			r.failWith(errUnreachable)
			shop := serviceDown("shop")
			r.setOpen(shop, serviceDown("blog"))
			pauseAfterAMinute(r)
			r.acceptAll()
			r.setOpen(shop)
			r.expectAlerts(pauseEnd)
			r.expectAlerts(testEnd, "problem shop")
		}},
		{"an outage that may have arrived is only resolved", "", func(r *rig) {
			r.failWith(errNoResponse)
			r.setOpen(serviceDown("shop"))
			pauseAfterAMinute(r)
			r.acceptAll()
			r.expectAlerts(5 * time.Minute)
			r.endProblems()
			r.expectAlerts(pauseEnd, "resolved shop")
			r.expectAlerts(testEnd)
		}},
		{"an earlier note waits, and a new one is dropped", "", func(r *rig) {
			r.expectAlerts(time.Minute)
			r.notifier.Add("before")
			pauseAfterAMinute(r)
			r.notifier.Add("during")
			r.expectAlerts(pauseEnd)
			r.runUntil(testEnd)
			if got := r.mustHaveAccepted(1)[0].Text; got != "before" {
				r.t.Errorf("got the notes %q, want only the earlier one", got)
			}
		}},
	} {
		t.Run(tt.rule, func(t *testing.T) {
			withNotifier(t, tt.fields, func(_ *testing.T, r *rig) { tt.script(r) })
		})
	}
}
