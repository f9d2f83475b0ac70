package library_test

import (
	"testing"
	"testing/synctest"
)

func TestOnDownDrainWaitsForAHandshake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		service := loadLetterService(t, `policy = policy.standard { on_down = "drain" }`)
		// The servers c and e have just failed, and d did so five seconds ago.
		view := letterView(t, service, "a1 b1 c1- d1-5 e1-", "a1 b1 c1 d0 e1")
		view.Servers[2].Inactive = 1
		view.Servers[3].Inactive = 1

		got := formatLetterMembers(mustDecide(t, service, view).Members)

		if want := "a1 b1 c0"; got != want {
			t.Errorf("got the members %q, want %q", got, want)
		}
	})
}
