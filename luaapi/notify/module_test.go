package notify

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"luavs/checks/check"
	"luavs/luaapi/host"
)

// A fakeEndpoint is an HTTP receiver that gives the same response to every request.
type fakeEndpoint struct {
	status   int
	response string

	// posted is the body of the last request, and isDelivery says whether it was marked as a notifier's.
	posted     string
	isDelivery bool
}

func (e *fakeEndpoint) RoundTrip(request *http.Request) (*http.Response, error) {
	if e.status == 0 {
		return nil, errUnreachable
	}
	if request.Body != nil {
		body, err := io.ReadAll(request.Body)
		if err != nil {
			return nil, err
		}
		e.posted = string(body)
	}
	e.isDelivery = IsDelivery(request.Context())

	recorder := httptest.NewRecorder()
	recorder.WriteHeader(e.status)
	recorder.WriteString(e.response)
	response := recorder.Result()
	response.Request = request
	return response, nil
}

const hookURL = `url = "https://chat.example.org/hook/pathsecret?key=querysecret"`

// sendTest declares a notifier whose requests go to endpoint, and sends a test message with it.
func sendTest(t *testing.T, source string, endpoint *fakeEndpoint) error {
	t.Helper()
	r := newRig(t)
	r.bench.Host.World = &host.World{HTTP: endpoint}
	r.declare(source)
	if len(r.configErrors) > 0 {
		t.Fatalf("got the configuration errors %q, want none", r.configErrors)
	}
	return r.notifier.Test(t.Context())
}

func TestWhatAWebhookPosts(t *testing.T) {
	for _, tt := range []struct{ kind, fields, want string }{
		{"webhook", "",
			`{"kind":"test","subject":"Test of notify.webhook","text":"This is a test of notify.webhook at`},
		{"webhook", `body = function(m) return m.policy .. " " .. m.alerts[1].severity end`, "test.lua info"},
		{"webhook", `body = function(m) return { what = m.kind } end`, `{"what":"test"}`},
		{"slack", "", `{"mrkdwn":false,"text":"`},
	} {
		endpoint := &fakeEndpoint{status: http.StatusOK}

		err := sendTest(t, "notify."+tt.kind+" { "+hookURL+", "+tt.fields+" }", endpoint)

		wantError(t, err, "")
		wantText(t, endpoint.posted, tt.want)
		if !endpoint.isDelivery {
			t.Errorf("%s: IsDelivery returned false for the request, want true", tt.kind)
		}
	}
}

func TestAQuotedResponseCannotMentionASlackChannel(t *testing.T) {
	body, err := slackBody(t.Context(), notification{Message: Message{Text: "<!channel>"}})

	wantError(t, err, "")
	wantText(t, string(body), "lt;!channel")
}

func TestWhyAWebhookFails(t *testing.T) {
	for _, tt := range []struct {
		rule, fields string
		endpoint     fakeEndpoint
		want         string
	}{
		{rule: "false skips the message", fields: `body = function() return false end`},
		{rule: "a forgotten result does not", fields: `body = function() end`,
			want: "body: want a table, a string, or false"},
		{rule: "a reason is passed on", fields: `body = function() return nil, "no key" end`, want: "body: no key"},
		{rule: "so is a Lua error", fields: `body = function() error "boom" end`, want: "boom"},
		{rule: "the URL is left out", want: "post the message: unreachable"},
		{
			rule: "redirects are not followed", endpoint: fakeEndpoint{status: http.StatusNotModified},
			want: "status 304: the URL redirects",
		},
		{
			rule:   "secrets in the response are redacted",
			fields: `headers = { ["X-Key"] = "Token headersecret" }`,
			endpoint: fakeEndpoint{
				status: http.StatusForbidden,
				response: "hook pathsecret\nquerysecret headersecret abcdefghij0123456789 " +
					"invalid_authorization application/json",
			},
			want: "status 403: hook *** *** *** *** invalid_authorization application/json",
		},
	} {
		t.Run(tt.rule, func(t *testing.T) {
			err := sendTest(t, "notify.webhook { "+hookURL+", "+tt.fields+" }", &tt.endpoint)

			wantError(t, err, tt.want)
		})
	}
}

func TestWhenAFunctionHasFailed(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "bad gateway", http.StatusBadGateway)
	}))
	defer server.Close()

	for body, want := range map[string]string{
		``:                     "",
		`return true`:          "",
		`return false`:         "the function returned false",
		`return nil, "no key"`: "no key",
		`error "boom"`:         "boom",

		`return pcall(function() return nil, "no route" end)`: "no route",

		`return http.get(url)`:                                   "status 502: bad gateway",
		`return pcall(http.get, url)`:                            "status 502: bad gateway",
		`return exec.run { "/bin/true" }`:                        "",
		`return exec.run { "/bin/sh", "-c", "echo no; exit 3" }`: "the program exited with code 3: no",
	} {
		r := newRig(t)
		r.bench.Set("url", server.URL)
		r.declare("notify.call { function() " + body + " end }")

		err := r.notifier.Test(t.Context())

		wantError(t, err, want)
	}
}

func TestASimulatedMailGoesToAllRecipients(t *testing.T) {
	r := newRig(t)
	var got map[string]string
	r.bench.Host.World = &host.World{
		Call: func(_ context.Context, _ string, fields map[string]string) (check.Reply, error) {
			got = fields
			return check.Reply{}, errUnreachable
		},
	}
	r.declare(`notify.mail { to = { "Ops <ops@example.org>", "dev@example.org" }, from = "lb@example.org" }`)

	err := r.notifier.Test(t.Context())

	wantError(t, err, "mail server 127.0.0.1:25: unreachable")
	wantText(t, got["to"], "ops@example.org, dev@example.org")
}

func TestOnlyALocalRelayGetsMailWithoutTLS(t *testing.T) {
	for _, tt := range []struct {
		host, port string
		want       tlsMode
	}{
		{"127.0.0.1", "25", noTLS},
		{"localhost", "587", noTLS},
		{"localhost", "465", implicitTLS},
		{"192.0.2.1", "25", startTLS},
		{"mail.example.org", "587", startTLS},
	} {
		if got := defaultTLSMode(tt.host, tt.port); got != tt.want {
			t.Errorf("%s:%s: got %q, want %q", tt.host, tt.port, got, tt.want)
		}
	}
}

func TestConfigurationErrorsSayWhatIsWanted(t *testing.T) {
	for source, want := range map[string]string{
		`notify.call {}`:                                      "want one function",
		`notify.call { "text" }`:                              "want one function",
		`notify.call { print, ignore = "server-dwn" }`:        `no problem has the name "server-dwn"`,
		`notify.call { print, services = "wiki" }`:            `declares no virtual server "wiki"`,
		`notify.webhook { url = "ftp://example.org" }`:        "https://chat.example.org/hook",
		`notify.mail {}`:                                      "is missing",
		`notify.mail { to = "ops" }`:                          "want one address",
		`notify.mail { to = "a@example.org", server = "mx" }`: "want a host and a port",
		`notify.mail { to = "a@example.org", helo = "lb 1" }`: "want a name such as",
	} {
		r := newRig(t)

		r.declare(source)

		wantText(t, strings.Join(r.configErrors, "\n"), want)
	}
}

func TestEqualNotifiersAreNumbered(t *testing.T) {
	r := newRig(t)

	r.declare(`{ notify.call { print }, notify.call { print } }`)

	wantText(t, r.notifier.String(), "notify.call #2 at test.lua:1")
	// Saved state is found by this ID, so it must be the same in every release.
	wantText(t, r.notifier.ID(), "test.lua notify.call 0d4cbb29 2")
}
