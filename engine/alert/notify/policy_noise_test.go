//go:build !mutate

package notify_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/control/request"
)

func TestAStandbyIsNoAlertButItsFailureIs(t *testing.T) {
	const database = `virtual_server "10.0.0.1:80" {
		name = "db",
		policy = policy.primary {},
		check = check.lua {
			function(rs)
				if store.get(rs.name) then return false end
				return rs.name == "db1" or "standby"
			end,
		},
		real_server "192.168.0.1:80" { name = "db1" },
		real_server "192.168.0.2:80" { name = "db2" },
	}
	`
	synctest.Test(t, func(t *testing.T) {
		chat := &receiver{}
		d := startDirector(t, chat.mocks(), database+chatWebhook)

		advance(2 * time.Minute)
		chat.wantAlerts(t)

		d.fail("db2")
		advance(2 * time.Minute)
		chat.wantAlerts(t, "problem server-down")

		d.repair("db2")
		advance(2 * time.Minute)
		chat.wantAlerts(t, "resolved server-down")
	})
}

// flap lets web1 fail and recover some times. It stays down, and then up, for the given time.
func (d *director) flap(times int, phase time.Duration) {
	for range times {
		d.fail("web1")
		advance(phase)
		d.repair("web1")
		advance(phase)
	}
}

func TestShortOutagesAreReportedOnceAsFlapping(t *testing.T) {
	tests := []struct {
		outages int
		want    []string
	}{
		{outages: 1},
		{outages: 60, want: []string{"problem server-flapping", "resolved server-flapping"}},
	}
	for _, tt := range tests {
		synctest.Test(t, func(t *testing.T) {
			chat := &receiver{}
			d := startDirector(t, chat.mocks(), shop("web1")+chatWebhook)
			advance(time.Minute)

			d.flap(tt.outages, 3*time.Second)
			advance(7 * time.Minute)

			chat.wantAlerts(t, tt.want...)
		})
	}
}

func TestAFlappingServerIsReportedAsDownOnlyOnceItStaysDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		chat := &receiver{}
		d := startDirector(t, chat.mocks(), shop("web1")+`notify.webhook { url = "http://chat/", pause = 0 }`)
		d.flap(5, 20*time.Second)
		chat.takeAccepted()

		d.flap(3, 20*time.Second)
		chat.wantAlerts(t)

		d.fail("web1")
		advance(6 * time.Minute)
		got := chat.takeAlerts(t)
		if want := "problem server-down"; !slices.Contains(got, want) {
			t.Errorf("got the alerts %q, want %q among them", got, want)
		}
	})
}

func TestAServerThatWasAddedOrResumedHasAGracePeriod(t *testing.T) {
	add := func(d *director) {
		d.fail("web2")
		d.reload(shop("web1", "web2") + chatWebhook)
	}
	// A rolling restart says with its drain how long it will wait for the server.
	drainAndResume := func(rollWaits string) func(*director) {
		return func(d *director) {
			d.order(request.Command{Do: request.DoDrain, Server: "web1", Grace: rollWaits}.From(""))
			d.fail("web1")
			advance(time.Minute)
			d.order(request.Command{Do: request.DoResume, Server: "web1"}.From(""))
		}
	}
	tests := []struct {
		rule            string
		startDownServer func(*director)
		wantGrace       time.Duration
	}{
		{"added", add, time.Minute},
		{"resumed", drainAndResume(""), time.Minute},
		{"resumed by a rolling restart", drainAndResume("2m"), 2 * time.Minute},
	}
	for _, tt := range tests {
		t.Run(tt.rule, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				chat := &receiver{}
				d := startDirector(t, chat.mocks(), shop("web1")+chatWebhook)
				advance(15 * time.Second)

				tt.startDownServer(d)
				advance(tt.wantGrace)
				chat.wantAlerts(t)

				advance(15 * time.Second)
				chat.wantAlerts(t, "problem server-down")
			})
		})
	}
}

func TestANewServerThatHasBeenUpHasNoGracePeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		chat := &receiver{}
		d := startDirector(t, chat.mocks(), shop()+chatWebhook)
		advance(15 * time.Second)
		d.reload(shop("web1") + chatWebhook)
		advance(5 * time.Second)

		d.fail("web1")
		advance(20 * time.Second)

		chat.wantAlerts(t, "problem server-down")
	})
}

func TestAnOutageOfAFewSecondsIsNotReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		chat := &receiver{}
		d := startDirector(t, chat.mocks(), shopWithoutSpare("web1")+chatWebhook)

		// The odd interval lets each outage begin at another point between two runs of the notifier.
		for range 4 {
			advance(31 * time.Second)
			d.fail("web1")
			advance(6 * time.Second)
			d.repair("web1")
		}
		advance(time.Minute)

		chat.wantAlerts(t)
	})
}
