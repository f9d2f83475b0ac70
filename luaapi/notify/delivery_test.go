//go:build !mutate

package notify_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/luaapi"
	"luavs/luaapi/host"
	"luavs/luaapi/scripttest"
)

func TestWhatCountsAsDelivered(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/moved":
			http.Redirect(w, r, "/ok", http.StatusFound)
		case r.URL.Path == "/kept":
			http.Redirect(w, r, "/ok", http.StatusTemporaryRedirect)
		case r.URL.Path != "/ok":
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprintf(w, "bad\n\x1b[0m %s %s key 0123456789abcdef0123456789abcdef %s", r.URL,
				r.Header.Get("X-Key"), strings.Repeat("and so on ", 1000))
		}
	}))
	defer server.Close()
	call := func(code string) string { return "notify.call { function(m) " + code + " end }" }
	for source, want := range map[string]string{
		call(``):                           "",
		call(`return nil`):                 "",
		call(`return true`):                "",
		call(`return exec.run { "true" }`): "",
		call(`return http.post("URL/ok", { json = m })`):                  "",
		call(`return http.post("URL/kept", { json = m, follow = true })`): "",
		call(`return false`):                                               "returned false",
		call(`return nil, "no luck"`):                                      "no luck",
		call(`error "broken"`):                                             "broken",
		call(`return exec.shell "echo full >&2; exit 3"`):                  "exited with code 3: full",
		call(`return exec.shell "kill $$"`):                                "killed by SIGTERM",
		call(`return pcall(exec.run, { "false" })`):                        "exited with code 1",
		call(`return http.post("URL/s3cret")`):                             "status 400: bad .[0m /*** key *** and so on",
		call(`return http.post("URL/moved", { json = m, follow = true })`): "turned the request into a GET",

		`notify.webhook { url = "URL/ok" }`:                                                    "",
		`notify.webhook { url = "URL/moved" }`:                                                 "status 302: the URL redirects",
		`notify.slack { url = "URL/s3cret?sig=s3cret2", headers = { ["X-Key"] = "s3cret3" } }`: "status 400: bad .[0m /***?*** *** key",
		`notify.webhook { url = "URL/bad", body = function() return false end }`:               "",
		`notify.webhook { url = "URL/ok", body = function() return "text" end }`:               "",
		`notify.webhook { url = "URL/ok", body = function() end }`:                             "body: want a table",
		`notify.webhook { url = "URL/ok", body = function() return nil, "why" end }`:           "body: why",
	} {
		p, err := luaapi.Load(t.Context(), "shop.lua", []byte(shop()+strings.ReplaceAll(source, "URL", server.URL)),
			luaapi.Options{Allow: scripttest.Everything})
		if err != nil {
			t.Fatal(err)
		}
		err = p.Notifiers()[0].Test(t.Context())
		text := fmt.Sprint(err)
		if (err == nil) != (want == "") {
			t.Errorf("%s: got the error %v, want %q", source, err, want)
		}
		wantIn(t, text, want)
		if strings.Contains(text, "s3cret") {
			t.Errorf("%s: got %q, want no secret in it", source, text)
		}
		if len(text) > 300 {
			t.Errorf("%s: got an error of %d bytes, want at most 300", source, len(text))
		}
		p.Close(t.Context())
	}
}

func TestRetryAfterIsHonoured(t *testing.T) {
	const date = "in 7 minutes"
	for _, notifier := range []string{
		`notify.webhook { url = "http://chat/" }`,
		`notify.call { function(m) return http.post("http://chat/", { json = m }) end }`,
	} {
		for header, want := range map[string]time.Duration{
			"": 10 * time.Second, "soon": 10 * time.Second, "-5": 10 * time.Second, "1": 10 * time.Second,
			"120": 2 * time.Minute, date: 7 * time.Minute, "99999999999999999999": time.Hour,
		} {
			synctest.Test(t, func(t *testing.T) {
				s := &receiver{}
				s.respond = func(w http.ResponseWriter, _ *http.Request, _ string) {
					if len(s.requests) == 0 {
						w.Header().Set("Retry-After",
							strings.Replace(header, date, time.Now().Add(want).UTC().Format(http.TimeFormat), 1))
						w.WriteHeader(http.StatusTooManyRequests)
					}
				}
				d := newDirector(t, s.world(), `on("start", `+notifier+`)`)
				pass(want + time.Minute)
				got := s.take()
				if len(got) != 2 {
					t.Fatalf("%s, %q: got %v, want two requests", notifier, header, got)
				}
				if delay := got[1].at.Sub(got[0].at); delay < want-time.Second || delay > want+5*time.Second {
					t.Errorf("%s, %q: retried after %v, want %v", notifier, header, delay, want)
				}
				wantIn(t, d.logged.String(), "status 429; will retry")
				if want == time.Hour {
					wantIn(t, d.logged.String(), "will retry after 1h, as the receiver asks")
				}
			})
		}
	}
}

func TestAReceiverThatHangsIsSaidNotToRespond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hang := func(ctx context.Context, _ string, _ map[string]string) (check.Reply, error) {
			<-ctx.Done()
			return check.Reply{}, ctx.Err()
		}
		d := newDirector(t, &host.World{Call: hang}, `on("start", notify.mail { to = "ops@example.org" })`)
		pass(45 * time.Second)
		wantIn(t, d.logged.String(), "the receiver did not respond within 30s; will retry")
	})
}

func TestUndeliveredMessagesSurviveReloadAndRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &receiver{respond: func(w http.ResponseWriter, _ *http.Request, _ string) { w.WriteHeader(http.StatusBadGateway) }}
		source := shop("web1") + `local say = notify.webhook { url = "http://chat/" } `
		d := newDirector(t, s.world(), source+`on("start", function() say "backup failed" end)`)
		d.fail("web1")
		pass(time.Minute)
		d.reload(source)
		pass(time.Minute)
		d.restart(source)
		s.respondWith(nil)
		pass(time.Minute)
		d.restart(source)
		pass(time.Minute)
		got := accepted[map[string]any](t, s)
		if len(got) != 1 {
			t.Fatalf("got %v, want one message", got)
		}
		wantIn(t, got[0]["text"], "web1 in shop down")
		wantIn(t, got[0]["text"], "backup failed")
		wantIn(t, []any{got[0]["service"], got[0]["server"], got[0]["severity"], got[0]["key"]},
			"shop web1 warning luavs-")
	})
}
