package dashboard

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/engine/control/request"
	"luavs/engine/status/summary"
	"luavs/engine/store"
)

type testbed struct {
	*Server
	http                http.Handler
	commands, forecasts []request.Submission
	views               int
}

func newTestbed() *testbed {
	b := &testbed{}
	b.Server = &Server{
		Keys: api.NewKeys("", store.Volatile().Records("")), Names: []string{"lb.example.org"},
		View: func(context.Context, summary.Query) (summary.View, error) {
			b.views++
			return summary.View{Seen: "now"}, nil
		},
		Forecast: func(_ context.Context, cmd request.Submission) (request.Forecast, error) {
			b.forecasts = append(b.forecasts, cmd)
			return request.Forecast{Fingerprint: "now"}, nil
		},
		Command: func(_ context.Context, cmd request.Submission) ([]request.Result, error) {
			b.commands = append(b.commands, cmd)
			return nil, nil
		},
	}
	b.http = b.handler()
	return b
}

// key returns the header for a new key, which lasts a minute.
func (b *testbed) key(name string, seeOnly bool) string {
	reply, _ := b.Keys.Change(context.Background(), api.KeyRequest{New: &api.Key{Name: name, SeeOnly: seeOnly, Until: time.Now().Add(time.Minute)}})
	return "Authorization: Bearer " + strings.TrimPrefix(reply.URL, "#key=")
}

func (b *testbed) send(method, path, body string, headers ...string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, path, strings.NewReader(body))
	for _, header := range append([]string{"Host: localhost:9000", "Content-Type: application/json"}, headers...) {
		name, value, _ := strings.Cut(header, ": ")
		r.Header.Set(name, value)
	}
	r.Host = r.Header.Get("Host")
	w := httptest.NewRecorder()
	b.http.ServeHTTP(w, r)
	return w
}

func TestOnlyADeliberateCommandIsObeyed(t *testing.T) {
	b := newTestbed()
	key, revoked := b.key("maria", false), b.key("gone", false)
	b.Keys.Change(t.Context(), api.KeyRequest{Revoke: "gone"})
	const good = `{"do": "drain", "server": "web1", "service": "s", "why": "disk", "forecast": "now", "by": "root"}`
	for _, tt := range []struct {
		header, old, new string
		want             int
	}{
		{"Authorization: ", "", "", 401},
		{revoked, "", "", 401},
		{b.key("wall", true), "", "", 403},
		{"Origin: http://localhost:8080", "", "", 403},
		{"Sec-Fetch-Site: cross-site", "", "", 403},
		{"Host: other.example:9000", "", "", 421},
		{"Content-Type: text/plain", "", "", 415},
		{key, "disk", " ", 400},
		{key, `"s"`, `""`, 400},
		{key, "drain", "add", 400},
		{key, "now", "", 400},
		{key, "now", "before", 409},
		{"Host: lb.example.org", "", "", 200},
	} {
		if w := b.send("POST", "/v1/order", strings.Replace(good, tt.old, tt.new, 1), key, tt.header); w.Code != tt.want {
			t.Errorf("%+v: %d %s", tt, w.Code, w.Body)
		}
	}
	if len(b.commands) != 1 || b.commands[0].By != "maria" {
		t.Errorf("obeyed %+v", b.commands)
	}
	for path, want := range map[string]int{"/": 200, "/v1/outlook": 401, "/v1/events": 401, "/v1/status": 404} {
		if w := b.send("GET", path, ""); w.Code != want || w.Header().Get("Content-Security-Policy") != contentPolicy {
			t.Errorf("%s without a key: %d, %v", path, w.Code, w.Header())
		}
	}
}

func TestACommandReturnsEachWarningOnce(t *testing.T) {
	b := newTestbed()
	b.Command = func(context.Context, request.Submission) ([]request.Result, error) {
		return []request.Result{{Warning: "no quorum"}, {Warning: "no quorum\nit replaces a drain", Hint: "lb2 has not got it"}}, nil
	}
	const drain = `{"do": "drain", "servers": ["web1", "web2"], "why": "rack 4", "forecast": "now"}`
	const want = "no quorum\nit replaces a drain\nlb2 has not got it"

	w := b.send("POST", "/v1/order", drain, b.key("maria", false))

	if w.Code != http.StatusOK || w.Body.String() != want {
		t.Errorf("got %d %q, want 200 %q", w.Code, w.Body, want)
	}
}

func TestStreamsShareTheirViewsAndEndWithTheirKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newTestbed()
		key, frames := b.key("maria", false), make(chan int)
		for range maxStreams {
			go func() { frames <- strings.Count(b.send("GET", "/v1/events", "", key).Body.String(), "data: ") }()
		}
		synctest.Wait()
		if b.send("GET", "/v1/events", "", key).Code != 429 || b.send("GET", "/v1/outlook", "", key).Code != 200 {
			t.Error("one more reader must poll")
		}
		for range maxStreams {
			if n := <-frames; n != 60 {
				t.Errorf("%d views in a minute", n)
			}
		}
		if b.views != 60 {
			t.Errorf("the engine was read %d times", b.views)
		}
	})
}
