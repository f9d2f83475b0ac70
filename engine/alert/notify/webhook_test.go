package notify

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"luavs/checks/credential"
	"luavs/checks/httpcheck"
	"luavs/internal/testkit/checktest"
	"luavs/luaapi/bind/host"
)

// A fakeEndpoint takes the place of the network, and gives the same response to every HTTP request.
type fakeEndpoint struct {
	// status is that of the response. If it is zero, the endpoint is unreachable.
	status int
	body   string

	// lastRequest is the last request that has arrived, and lastPosted is its body.
	lastRequest *http.Request
	lastPosted  string
}

// RoundTrip implements [http.RoundTripper].
func (e *fakeEndpoint) RoundTrip(request *http.Request) (*http.Response, error) {
	if e.status == 0 {
		return nil, errUnreachable
	}
	posted, err := io.ReadAll(request.Body)
	if err != nil {
		return nil, err
	}
	e.lastRequest = request
	e.lastPosted = string(posted)

	recorder := httptest.NewRecorder()
	recorder.WriteHeader(e.status)
	recorder.WriteString(e.body)
	response := recorder.Result()
	response.Request = request
	return response, nil
}

// postTest declares an HTTP notifier whose requests go to the endpoint, and sends a test message with it. The kind is
// "webhook" or "slack". The URL of the notifier contains the secrets "pathsecret" and "querysecret".
func (e *fakeEndpoint) postTest(t *testing.T, kind, fields string) error {
	t.Helper()
	const url = "https://chat.example.org/hook/pathsecret?key=querysecret"
	r := newRig(t)
	r.bench.Host.Mocks = &host.Mocks{HTTP: e}
	r.mustDeclare(fmt.Sprintf("notify.%s { url = %q, %s }", kind, url, fields))
	return r.notifier.Test(t.Context())
}

// testWithLoopbackServer declares a notifier and sends a test message with it. The Lua global "url" is the address of a
// real HTTP server, whose response depends on the path.
func testWithLoopbackServer(t *testing.T, declaration string) error {
	t.Helper()
	mux := http.NewServeMux()
	mux.HandleFunc("/ok", func(http.ResponseWriter, *http.Request) {})
	mux.Handle("/302", http.RedirectHandler("/ok", http.StatusFound))
	mux.Handle("/307", http.RedirectHandler("/ok", http.StatusTemporaryRedirect))
	mux.HandleFunc("/502", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "bad gateway", http.StatusBadGateway)
	})
	mux.HandleFunc("/busy/", func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("discord") {
			w.Header().Set("X-RateLimit-Reset-After", "1")
		}
		w.Header().Set("Retry-After", "120")
		w.WriteHeader(http.StatusTooManyRequests)
	})
	mux.HandleFunc("/", quoteRequest)
	server := httptest.NewServer(mux)
	defer server.Close()

	r := newRig(t)
	r.bench.Set("url", server.URL)
	r.mustDeclare(declaration)
	return r.notifier.Test(t.Context())
}

// quoteRequest rejects a request with a long text. The text has a line break, an escape sequence for a terminal, the
// URL and the header X-Key of the request, and something that looks like a token.
func quoteRequest(w http.ResponseWriter, r *http.Request) {
	const token = "0123456789abcdef0123456789abcdef"
	w.WriteHeader(http.StatusBadRequest)
	fmt.Fprintf(w, "bad\n\x1b[0m %s %s key %s ", r.URL, r.Header.Get("X-Key"), token)
	io.WriteString(w, strings.Repeat("and so on ", 1000))
}

func TestWhatAWebhookPosts(t *testing.T) {
	tests := []struct{ rule, kind, fields, want string }{
		{
			rule: "the default is the message as JSON",
			kind: "webhook",
			want: `{"kind":"test","subject":"Test of notify.webhook","text":"This is a test of notify.webhook at`,
		},
		{
			rule:   "a string from the body function is posted as it is",
			kind:   "webhook",
			fields: `body = function(m) return m.policy .. " " .. m.alerts[1].severity end`,
			want:   "test.lua info",
		},
		{
			rule:   "a table from the body function is posted as JSON",
			kind:   "webhook",
			fields: `body = function(m) return { what = m.kind } end`,
			want:   `{"what":"test"}`,
		},
		{
			rule: "Slack gets text without markup",
			kind: "slack",
			want: `{"mrkdwn":false,"text":"`,
		},
	}
	for _, tt := range tests {
		t.Run(tt.rule, func(t *testing.T) {
			endpoint := &fakeEndpoint{status: http.StatusOK}

			err := endpoint.postTest(t, tt.kind, tt.fields)

			if err != nil {
				t.Fatalf("got the error %q, want none", err)
			}
			wantContains(t, endpoint.lastPosted, tt.want)
			if !IsDelivery(endpoint.lastRequest.Context()) {
				t.Error("got false from IsDelivery for the request, want true")
			}
		})
	}
}

func TestAQuotedResponseCannotMentionASlackChannel(t *testing.T) {
	m := Notification{Message: Message{Host: "lb1", Text: "<!channel>"}}

	body, err := SlackBody(t.Context(), m)

	wantError(t, err, "")
	// JSON writes the ampersand of "&lt;" as \u0026.
	wantContains(t, string(body), `lb1: \u0026lt;!channel\u0026gt;`)
}

func TestWhenTheBodyFunctionHasFailed(t *testing.T) {
	tests := []struct{ rule, code, wantError string }{
		{"false skips the message", `return false`, "skipped"},
		{"a forgotten result is an error", ``, "body: want a table, a string, or false"},
		{"nil with a reason is an error", `return nil, "no key"`, "body: no key"},
		{"a Lua error is passed on", `error "boom"`, "boom"},
	}
	for _, tt := range tests {
		t.Run(tt.rule, func(t *testing.T) {
			// The endpoint is unreachable, so any request would fail with another error.
			endpoint := &fakeEndpoint{}

			err := endpoint.postTest(t, "webhook", "body = function() "+tt.code+" end")

			wantError(t, err, tt.wantError)
		})
	}
}

func TestOnlyAResponseOf2xxCountsAsDelivered(t *testing.T) {
	tests := []struct{ path, wantError string }{
		{"/ok", ""},
		{"/302", "status 302: the URL redirects"},
		{"/307", "status 307: the URL redirects"},
		{"/502", "status 502: bad gateway"},
	}
	for _, tt := range tests {
		t.Run(tt.path, func(t *testing.T) {
			err := testWithLoopbackServer(t, fmt.Sprintf("notify.webhook { url = url .. %q }", tt.path))

			wantError(t, err, tt.wantError)
		})
	}
}

func TestTheErrorOfAWebhookLeavesOutItsSecrets(t *testing.T) {
	tests := []struct {
		rule     string
		endpoint fakeEndpoint
		want     string
	}{
		{
			rule: "the error of a connection has no URL",
			want: "post the message: unreachable",
		},
		{
			rule:     "the parts of the URL are redacted unless they are short",
			endpoint: fakeEndpoint{status: http.StatusForbidden, body: "hook pathsecret\nquerysecret"},
			want:     "status 403: hook *** ***",
		},
		{
			rule:     "the values of headers are redacted unless they are harmless",
			endpoint: fakeEndpoint{status: http.StatusForbidden, body: "headersecret application/json"},
			want:     "status 403: *** application/json",
		},
		{
			rule:     "a long word is redacted if it has a digit",
			endpoint: fakeEndpoint{status: http.StatusForbidden, body: "abcdefghij0123456789 invalid_authorization"},
			want:     "status 403: *** invalid_authorization",
		},
	}
	for _, tt := range tests {
		t.Run(tt.rule, func(t *testing.T) {
			err := tt.endpoint.postTest(t, "webhook", `headers = { ["X-Key"] = "Token headersecret" }`)

			wantError(t, err, tt.want)
		})
	}
}

func TestAResponseThatQuotesTheRequestIsShortenedAndRedacted(t *testing.T) {
	const maxLength = 300
	tests := []struct{ rule, declaration, want string }{
		{
			rule:        "for Slack",
			declaration: `notify.slack { url = url .. "/s3cret?sig=s3cret2", headers = { ["X-Key"] = "s3cret3" } }`,
			want:        "status 400: bad .[0m /***?*** *** key",
		},
		{
			rule:        "for a Lua function",
			declaration: `notify.call { function() return http.post(url .. "/s3cret") end }`,
			want:        "status 400: bad .[0m /*** key *** and so on",
		},
	}
	for _, tt := range tests {
		t.Run(tt.rule, func(t *testing.T) {
			err := testWithLoopbackServer(t, tt.declaration)

			wantError(t, err, tt.want)
			text := fmt.Sprint(err)
			if strings.Contains(text, "s3cret") {
				t.Errorf("got %q, want no secret in it", text)
			}
			if len(text) > maxLength {
				t.Errorf("got an error of %d bytes, want at most %d", len(text), maxLength)
			}
		})
	}
}

func TestTheErrorOfAResponseCarriesItsRetryAfter(t *testing.T) {
	for path, want := range map[string]time.Duration{
		"/busy/":                             2 * time.Minute,
		"/busy/api/webhooks/1":               2 * time.Minute,
		"/busy/api/v10/webhooks/1?discord=1": 2 * time.Minute,
		"/busy/api/webhooks/1?discord=1":     120 * time.Millisecond,
	} {
		for _, format := range []string{
			`notify.webhook { url = url .. %q }`,
			`notify.call { function(m) return http.post(url .. %q, { json = m }) end }`,
		} {
			declaration := fmt.Sprintf(format, path)

			err := testWithLoopbackServer(t, declaration)

			response, ok := errors.AsType[*statusError](err)
			if !ok {
				t.Fatalf("%s: got the error %v, want a statusError", declaration, err)
			}
			if response.retryAfter != want {
				t.Errorf("%s: got the delay %v, want %v", declaration, response.retryAfter, want)
			}
		}
	}
}

func TestATokenFileIsReadForEachRequest(t *testing.T) {
	file := credential.SecretFile{Path: filepath.Join(t.TempDir(), "token")}
	endpoint := &fakeEndpoint{status: http.StatusOK}
	transport := authTransport{auth: httpcheck.Auth{BearerFile: file}, next: endpoint}

	for _, token := range []string{"first", "second"} {
		checktest.Write(t, file.Path, []byte(token+"\n"))

		_, err := transport.RoundTrip(httptest.NewRequest(http.MethodPost, "/hook", nil))

		if err != nil {
			t.Fatal(err)
		}
		if got, want := endpoint.lastRequest.Header.Get("Authorization"), "Bearer "+token; got != want {
			t.Errorf("got the authorization %q, want %q", got, want)
		}
	}
}
