//go:build !mutate

package notify_test

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/model/problem"
	"luavs/luaapi/bind/host"
)

func TestUndeliveredMessagesSurviveAReloadAndARestart(t *testing.T) {
	source := shop("web1") + "local say = " + chatWebhook + "\n"
	const addNote = `on("start", function() say "backup failed" end)`

	synctest.Test(t, func(t *testing.T) {
		chat := &receiver{}
		chat.failHost("chat", http.StatusBadGateway)
		d := startDirector(t, chat.mocks(), source+addNote)
		d.fail("web1")
		advance(time.Minute)

		d.reload(source)
		advance(time.Minute)
		d.restart(source)
		chat.acceptAll()
		advance(time.Minute)
		// Once the message is delivered, a restart must not repeat it.
		d.restart(source)
		advance(time.Minute)

		m := takeOnlyBody[message](t, chat)
		wantContains(t, m.Text, "web1 in shop down")
		wantContains(t, m.Text, "backup failed")
		firstAlert := strings.Join([]string{m.Service, m.Server, m.Severity, m.Key}, " ")
		wantContains(t, firstAlert, "shop web1 warning luavs-")
	})
}

func TestFrequentReloadsDoNotHoldBackACriticalProblem(t *testing.T) {
	source := shopWithoutSpare("web1") + chatWebhook
	synctest.Test(t, func(t *testing.T) {
		chat := &receiver{}
		d := startDirector(t, chat.mocks(), source)
		advance(15 * time.Second)

		d.fail("web1")
		for range 7 {
			advance(2 * time.Second)
			d.reload(source)
		}

		chat.wantAlerts(t, "problem service-affected", "problem server-down")
	})
}

func TestFrequentReloadsHoldBackNeitherAWarningNorItsEnd(t *testing.T) {
	source := shop("web1") + `notify.webhook { url = "http://chat/", pause = 0 }`
	synctest.Test(t, func(t *testing.T) {
		chat := &receiver{}
		d := startDirector(t, chat.mocks(), source)
		reloadFor := func(period time.Duration) {
			const interval = 5 * time.Second
			for range period / interval {
				advance(interval)
				d.reload(source)
			}
		}
		advance(15 * time.Second)

		d.fail("web1")
		reloadFor(30 * time.Second)
		chat.wantAlerts(t, "problem server-down")

		d.repair("web1")
		reloadFor(30 * time.Second)
		chat.wantAlerts(t, "resolved server-down")
	})
}

func TestAFailedNotifierIsAProblemUntilItDelivers(t *testing.T) {
	const resolution = "Resolved: notifier-failed"
	source := shop("web1") + `
		notify.webhook { url = "http://pager/" }
		notify.slack { url = "http://chat/", services = "*" }`
	takeChat := func(rc *receiver) (bodies string) {
		for _, r := range rc.takeAccepted() {
			bodies += r.body + "\n"
		}
		return bodies
	}

	synctest.Test(t, func(t *testing.T) {
		receivers := &receiver{}
		receivers.failHost("pager", http.StatusUnauthorized)
		d := startDirector(t, receivers.mocks(), source)
		d.fail("web1")
		advance(2 * time.Minute)

		// The pager has nothing left to send, but nothing proves that it works.
		d.repair("web1")
		advance(5 * time.Minute)
		d.reload(source)
		advance(time.Minute)
		d.restart(source)
		advance(2 * time.Minute)

		failures := strings.Join(problem.FailuresOf(d.policy.Config().Problems()), "\n")
		wantContains(t, failures, "status 401; this remains a problem until a message or a test is delivered")
		if got := takeChat(receivers); strings.Contains(got, resolution) {
			t.Errorf("got %q in the chat, want no %q yet", got, resolution)
		}

		pager := d.policy.Notifiers()[0]
		pager.NoteTest()
		advance(2 * time.Minute)

		wantContains(t, takeChat(receivers), resolution)
	})
}

func TestTheSubjectOfAMailLeavesTheDetailsToItsText(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mails := make(chan map[string]string, 1)
		receive := func(_ context.Context, _ string, mail map[string]string) (check.Reply, error) {
			mails <- mail
			return check.Reply{}, nil
		}
		source := shopWithoutSpare("web1") + `notify.mail { to = "ops@example.org" }`
		d := startDirector(t, &host.Mocks{Call: receive}, source)

		d.fail("web1")
		mail := <-mails

		if got, want := mail["subject"], "shop has no server in rotation"; got != want {
			t.Errorf("got the subject %q, want %q", got, want)
		}
		details := "(tcp 10.0.0.1:80, since TIME): 0 of 1 server up; 1 server down: " + hostileReason
		wantContains(t, withoutTimes(mail["text"]), details)
	})
}

func TestReloadGraceLetsADeliveryInLuaFinish(t *testing.T) {
	for _, notifier := range []string{
		`notify.call { function(m) sleep "8s" return http.post("http://chat/", { json = m }) end }`,
		`notify.call { function(m) spawn(function() sleep "8s" http.post("http://chat/", { json = m }) end) end }`,
		`notify.webhook { url = "http://chat/", body = function(m) sleep "8s" return m end }`,
	} {
		source := `limits { reload_grace = "1m" } ` + shop("web1") + notifier
		synctest.Test(t, func(t *testing.T) {
			chat := &receiver{}
			d := startDirector(t, chat.mocks(), source)
			d.fail("web1")
			for range 20 {
				advance(3 * time.Second)
				d.reload(source)
			}

			chat.wantAlerts(t, "problem server-down")
		})
	}
}

func TestADeliveryInAnOldVersionStillTimesOut(t *testing.T) {
	source := `limits { reload_grace = "1h" } ` + shop("web1") + `notify.call { function(m)
		if not store.get "hung" then store.set("hung", true) sleep "1h" end
		return http.post("http://chat/", { json = m })
	end }`
	synctest.Test(t, func(t *testing.T) {
		chat := &receiver{}
		d := startDirector(t, chat.mocks(), source)
		d.fail("web1")
		advance(20 * time.Second)
		d.reload(source)
		advance(time.Minute)

		chat.wantAlerts(t, "problem server-down")
	})
}

func TestACorrectedNotifierDoesNotWaitForAHangingDelivery(t *testing.T) {
	for _, notifier := range []string{
		`notify.call { function(m) sleep "1h" return http.post("http://chat/", { json = m }) end }`,
		`local delay = "1h" notify.call { function(m) sleep(delay) return http.post("http://chat/", { json = m }) end }`,
		`notify.webhook { url = "http://chat/", body = function(m) sleep "1h" return m end }`,
	} {
		source := `limits { reload_grace = "2m" } ` + shopWithoutSpare("web1") + notifier
		synctest.Test(t, func(t *testing.T) {
			chat := &receiver{}
			d := startDirector(t, chat.mocks(), source)
			d.fail("web1")
			advance(20 * time.Second)
			d.reload(strings.Replace(source, `"1h"`, `"1ms"`, 1))
			advance(5 * time.Second)

			chat.wantAlerts(t, "problem service-affected", "problem server-down")
		})
	}
}

func TestAWarningOnWhichAFunctionFailsBlocksNothingAfterItsEnd(t *testing.T) {
	for _, notifier := range []string{
		`notify.call { function(m) return not m.text:find "web1" and http.post("http://chat/", { json = m }) end }`,
		`notify.call { function(m) assert(not m.text:find "web1") return http.post("http://chat/", { json = m }) end }`,
		`notify.webhook { url = "http://chat/", body = function(m) assert(not m.text:find "web1") return m end }`,
	} {
		synctest.Test(t, func(t *testing.T) {
			chat := &receiver{}
			d := startDirector(t, chat.mocks(), shop("web1", "web2")+notifier)
			d.fail("web1")
			advance(20 * time.Second)
			d.repair("web1")
			advance(time.Minute)
			d.fail("web2")
			advance(2 * time.Minute)

			chat.wantAlerts(t, "problem server-down")
		})
	}
}

// withHangingPager is a receiver, except that the host pager never responds.
type withHangingPager struct{ *receiver }

func (w withHangingPager) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Host != "pager" {
		return w.receiver.RoundTrip(r)
	}
	<-r.Context().Done()
	return nil, r.Context().Err()
}

// Each attempt outlasts the version of the policy that has begun it.
func TestFrequentReloadsDoNotHideAHangingNotifier(t *testing.T) {
	source := shopWithoutSpare("web1") + `notify.webhook { url = "http://pager/" } ` + chatWebhook
	synctest.Test(t, func(t *testing.T) {
		chat := &receiver{}
		d := startDirector(t, &host.Mocks{HTTP: withHangingPager{chat}}, source)
		d.fail("web1")

		for range 18 {
			advance(10 * time.Second)
			d.reload(source)
		}

		chat.wantAlerts(t, "problem service-affected", "problem server-down", "problem notifier-failed")
	})
}

func TestAReloadDoesNotEndTheFailureOfAHangingNotifier(t *testing.T) {
	for _, limits := range []string{"", `limits { reload_grace = "1m" } `} {
		source := limits + shopWithoutSpare("web1") + `notify.call { function() sleep "1h" end } ` + chatWebhook
		synctest.Test(t, func(t *testing.T) {
			chat := &receiver{}
			d := startDirector(t, chat.mocks(), source)
			d.fail("web1")
			advance(3 * time.Minute)
			chat.wantAlerts(t, "problem service-affected", "problem server-down", "problem notifier-failed")

			// The second reload replaces a version that is still waiting for its turn.
			for range 10 {
				d.reload(source)
				advance(5 * time.Second)
				d.reload(source)
				advance(80 * time.Second)
			}

			chat.wantAlerts(t)
		})
	}
}
