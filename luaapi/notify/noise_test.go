//go:build !mutate

package notify_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine"
	"luavs/luaapi/host"
)

func TestFlappingReplacesDownAndUp(t *testing.T) {
	for fields, wantsOutages := range map[string]bool{``: false, `ignore = "server-flapping"`: true} {
		synctest.Test(t, func(t *testing.T) {
			s := &receiver{}
			d := newDirector(t, s.world(),
				shop("web1")+`notify.webhook { url = "http://chat/", pause = 0, `+fields+` }`)
			flap := func(times int) {
				for range times {
					d.fail("web1")
					pass(20 * time.Second)
					d.mend("web1")
					pass(20 * time.Second)
				}
			}
			flap(5)
			s.take()
			flap(3)
			if got := alerts(t, s); (got != "[]") != wantsOutages {
				t.Errorf("%q: while it flaps, got %s", fields, got)
			}
			d.fail("web1")
			pass(6 * time.Minute)
			wantIn(t, alerts(t, s), "problem server-down") // it stays down, so it no longer flaps
		})
	}
}

func TestAStartingServerHasAGrace(t *testing.T) {
	resume := func(grace string) func(*director, string) {
		return func(d *director, _ string) {
			d.order(engine.Order{Do: engine.DoDrain, Server: "web1", Grace: grace})
			d.fail("web1")
			pass(time.Minute)
			d.order(engine.Order{Do: engine.DoResume, Server: "web1"})
		}
	}
	add := func(d *director, notifier string) {
		d.fail("web2")
		d.reload(shop("web1", "web2") + notifier)
	}
	for name, c := range map[string]struct {
		fields string
		start  func(d *director, notifier string)
		grace  time.Duration
	}{
		"added":             {``, add, time.Minute},
		"added, and slow":   {`grace = "3m"`, add, 3 * time.Minute},
		"resumed":           {``, resume(""), time.Minute},
		"resumed by a roll": {``, resume("2m"), 2 * time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &receiver{}
			notifier := `notify.webhook { url = "http://chat/", ` + c.fields + ` }`
			d := newDirector(t, s.world(), shop("web1")+notifier)
			pass(15 * time.Second)
			c.start(d, notifier)
			pass(c.grace)
			if got := alerts(t, s); got != "[]" {
				t.Errorf("%s: within the grace, got %s", name, got)
			}
			pass(15 * time.Second)
			if got := alerts(t, s); got != "[problem server-down]" {
				t.Errorf("%s: after the grace, got %s", name, got)
			}
		})
	}
}

func TestAServerThatHasBeenUpHasNoGrace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const notifier = `notify.webhook { url = "http://chat/" }`
		s := &receiver{}
		d := newDirector(t, s.world(), shop()+notifier)
		pass(15 * time.Second)
		d.reload(shop("web1") + notifier)
		pass(5 * time.Second)
		d.fail("web1")
		pass(20 * time.Second)
		wantIn(t, alerts(t, s), "[problem server-down]")
	})
}

func TestAMessageNamesWhatHasEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const notifier = `notify.webhook { url = "http://chat/" }`
		s := &receiver{}
		d := newDirector(t, s.world(), shop("web1")+notifier)
		d.fail("web1")
		pass(time.Minute)
		s.take()
		d.reload(shop() + notifier)
		pass(time.Minute)
		wantIn(t, accepted[message](t, s), "[{resolved Resolved: web1 in shop was removed ")
	})
}

func TestTheSubjectOfAMailLeavesTheDetailsToItsText(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mails := make(chan map[string]string, 1)
		receive := func(_ context.Context, _ string, mail map[string]string) (check.Reply, error) {
			mails <- mail
			return check.Reply{}, nil
		}
		d := newDirector(t, &host.World{Call: receive},
			pool("shop", 1, "web1")+`notify.mail { to = "ops@example.org" }`)
		d.fail("web1")
		mail := <-mails
		if want := "shop has no server in rotation"; mail["subject"] != want {
			t.Errorf("the subject is %q, want %q", mail["subject"], want)
		}
		wantIn(t, withoutTimes(mail["text"]),
			"(tcp 10.0.1.1:80, since TIME): 0 of 1 server up; web1 down: connection refused")
	})
}

func TestEachOutageOfAMessageHasItsAddressAndCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &receiver{}
		d := newDirector(t, s.world(), pool("blog", 1, "blog1")+pool("shop", 2, "web1")+pool("www",
			3, "www1", "www2")+`notify.webhook { url = "http://chat/" }`)
		pass(15 * time.Second)
		d.order(engine.Order{Do: engine.DoMaintenance, Server: "blog1", By: "maria", Why: "new disk"})
		d.fail("web1")
		pass(15 * time.Second)
		text := withoutTimes(accepted[message](t, s)[0].Text)
		wantIn(t, text, strings.Join([]string{
			"blog, shop have no server in rotation",
			"  blog has no server in rotation (tcp 10.0.1.1:80, since TIME): planned work leaves 0 of 1 server up; blog1 in maintenance by maria: new disk",
			"  shop has no server in rotation (tcp 10.0.2.1:80, since TIME): 0 of 1 server up; web1 down: connection refused",
		}, "\n"))

		d.mend("web1")
		d.fail("www1")
		pass(2 * time.Minute)
		wantIn(t, accepted[message](t, s)[0].Subject,
			"www1 in www down: connection refused; Resolved: shop serves its clients again")
	})
}
