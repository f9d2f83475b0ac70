//go:build !mutate

package notify_test

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// rejecting returns a response of 400 for some requests.
func rejecting(isBad func(body string) bool) func(http.ResponseWriter, *http.Request, string) {
	return func(w http.ResponseWriter, _ *http.Request, body string) {
		if isBad(body) {
			w.WriteHeader(http.StatusBadRequest)
		}
	}
}

// failures returns the errors of the policy's notifiers.
func (d *director) failures() string { return strings.Join(d.policy.Config().Failures(), "\n") }

func TestARejectedMessageIsDroppedAndDelaysNothing(t *testing.T) {
	for _, fields := range []string{"", "batch = 1", "batch = 10"} {
		synctest.Test(t, func(t *testing.T) {
			s := &receiver{respond: rejecting(func(body string) bool { return strings.Contains(body, "poison") })}
			source := shop("web1") + `local say = notify.webhook { url = "http://chat/", ` + fields + ` } `
			d := newDirector(t, s.world(), source+`on("start", function() say "poison"; say "harmless" end)`)
			d.fail("web1")
			pass(15 * time.Second)
			wantIn(t, alerts(t, s), "[note note problem server-down]")
			pass(2 * time.Minute)
			if got := s.take(); len(got) != 2 {
				t.Errorf("%q: got %v, want two more attempts", fields, got)
			}
			wantIn(t, d.logged.String(), `msg="notification rejected; dropped it"`)
			wantIn(t, d.failures(), "status 400; this remains a problem")

			d.restart(source)
			d.mend("web1")
			pass(time.Minute)
			got := s.take()
			if len(got) != 1 {
				t.Fatalf("%q: after a restart, got the requests %v, want one", fields, got)
			}
			if got[0].status != http.StatusOK {
				t.Errorf("%q: after a restart, got the status %d, want 200", fields, got[0].status)
			}
			if failures := d.failures(); failures != "" {
				t.Errorf("%q: after a restart, got the failures %q, want none", fields, failures)
			}
		})
	}
}

func TestALongMessageIsSplit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &receiver{respond: rejecting(func(body string) bool { return len(body) > 2000 })}
		d := newDirector(t, s.world(), shop("web1")+`local say = notify.slack { url = "http://chat/" }
			on("start", function() for i = 1, 12 do say("line " .. i .. ("."):rep(180)) end end)`)
		d.fail("web1")
		pass(15 * time.Second)
		got := accepted[map[string]any](t, s)
		if len(got) != 2 || d.failures() != "" {
			t.Fatalf("got %v and the failures %q, want two messages", got, d.failures())
		}
		wantIn(t, got[0], "web1 in shop down")
		wantIn(t, got[1], "line 12.")
	})
}

func TestARejectedAlertIsShortened(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &receiver{respond: rejecting(func(body string) bool { return strings.Contains(body, "[click]") })}
		d := newDirector(t, s.world(), shop("web1")+`notify.webhook { url = "http://chat/" }`)
		d.fail("web1")
		pass(15 * time.Second)
		wantIn(t, accepted[message](t, s), "[{problem web1 in shop: server-down (shortened) ")
		wantIn(t, d.logged.String(), "notification rejected; sent it shortened")
		d.mend("web1")
		pass(2 * time.Minute)
		wantIn(t, alerts(t, s), "[resolved server-down]")
	})
}

func TestAReceiverThatRejectsEverythingGetsFewRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &receiver{respond: respondWithStatus(http.StatusBadRequest)}
		newDirector(t, s.world(),
			`local rack = { check = check.lua { every = "1m", fall = 1, function() return false end } }
			for port = 1, 200 do rack[port] = real_server("192.168.1.1:" .. port) end
			monitor "rack" (rack)
			notify.webhook { url = "http://chat/" }`)
		pass(90 * time.Second)
		inOneRun := map[time.Time]int{}
		for _, r := range s.take() {
			inOneRun[r.at]++
		}
		for at, requests := range inOneRun {
			if requests > 40 {
				t.Errorf("%d requests at %v", requests, at)
			}
		}
		if len(inOneRun) == 0 {
			t.Error("nothing was sent")
		}
	})
}

func TestAFailedNotifierIsAProblemUntilItDelivers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &receiver{respond: func(w http.ResponseWriter, r *http.Request, _ string) {
			if r.URL.Host == "pager" {
				w.WriteHeader(http.StatusUnauthorized)
			}
		}}
		source := shop("web1") + `notify.webhook { url = "http://pager/" } notify.slack { url = "http://chat/", services = "*" }`
		d := newDirector(t, s.world(), source)
		d.fail("web1")
		pass(2 * time.Minute)
		d.mend("web1")
		pass(5 * time.Minute)
		d.reload(source)
		pass(time.Minute)
		d.restart(source)
		pass(2 * time.Minute)
		wantIn(t, d.failures(), "status 401; this remains a problem until a message or a test is delivered")
		for _, r := range s.take() {
			if strings.Contains(r.body, "Resolved: notifier-failed") {
				t.Errorf("it has delivered nothing, but the chat got %s", r.body)
			}
		}

		d.policy.Notifiers()[0].NoteTest()
		pass(2 * time.Minute)
		wantIn(t, s.take(), "Resolved: notifier-failed")
	})
}
