package notify

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestTheEndOfAnOutageIsInTheSubjectEvenIfAWarningComesFirst(t *testing.T) {
	withNotifier(t, "", func(_ *testing.T, r *rig) {
		r.setOpen(serviceDown("shop"))
		r.runUntil(2 * time.Minute)

		r.setOpen(serverDown("blog", 1))
		r.runUntil(10 * time.Minute)

		r.wantTranscript(
			"7.5s shop has no server",
			"2m10s web1 in blog down: refused; Resolved: shop serves its clients again",
		)
	})
}

func TestAMessageCountsTheOpenProblemsUnlessThereAreNone(t *testing.T) {
	withNotifier(t, "", func(t *testing.T, r *rig) {
		// The director reports the first outage on its own, and the second as a VRRP master.
		r.setOpen(serverDown("shop", 1))
		r.runUntil(time.Minute)
		r.become(asMaster)
		r.setOpen(serverDown("shop", 1), serverDown("shop", 2))
		r.runUntil(2 * time.Minute)
		r.endProblems()
		r.runUntil(3 * time.Minute)

		messages := r.mustHaveAccepted(3)
		wantContains(t, messages[0].Text, "LuaVS now has 1 open problem in total.")
		wantContains(t, messages[1].Text, "LuaVS now has 2 open problems in total.")
		if got, want := messages[2].Text, "Resolved: shop: 2 servers up again (web1, web2)"; got != want {
			t.Errorf("got the last text %q, want only %q", got, want)
		}
	})
}

func TestAMessageHasAHundredAlertsAtMost(t *testing.T) {
	withNotifier(t, "", func(t *testing.T, r *rig) {
		r.setOpen(serversDown(101)...)
		r.runUntil(15 * time.Second)

		if got := len(r.mustHaveAccepted(1)[0].Alerts); got != 100 {
			t.Errorf("got %d alerts, want 100", got)
		}
	})
}

func TestTheAlertOfAFindingHasItsFactsAndItsAdviceInOneLine(t *testing.T) {
	withNotifier(t, "", func(t *testing.T, r *rig) {
		r.setOpen(noRoute("shop"))
		r.runUntil(time.Minute)

		got := withoutTimes(r.mustHaveAccepted(1)[0].Alerts[0].Summary)
		want := "Clients of shop are affected (tcp 10.0.0.1:80, since TIME): A route is missing. (none found) Add it."
		if got != want {
			t.Errorf("got the summary %q, want %q", got, want)
		}
	})
}

// Receivers match a resolution with its problem by the key, also if an upgrade of LuaVS comes between the two.
func TestTheAlertOfAnOutageIsTheSameInEveryRelease(t *testing.T) {
	withNotifier(t, "", func(t *testing.T, r *rig) {
		r.setOpen(serverDown("shop", 1))
		r.runUntil(time.Minute)

		got := r.mustHaveAccepted(1)[0].Alerts
		want := []Alert{{
			Kind:     "problem",
			Name:     "server-down",
			Key:      "luavs-425850c6-2e2a5487",
			Severity: "warning",
			Service:  "shop",
			Server:   "web1",
			Director: "lb1",
			Summary:  "web1 in shop down: refused",
		}}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("alerts (-want +got):\n%s", diff)
		}
	})
}
