package httpcheck

import (
	"net/http"
	"regexp"
	"testing"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

func TestHTTPWithNginx(t *testing.T) {
	servertest.Installed(t, "nginx")
	addr := checktest.Nginx(t, checktest.NginxSites)
	tests := []struct {
		name     string
		settings HTTP
		want     check.Result
	}{
		{"the default site by address", HTTP{}, checktest.Fail(check.Status, "status 404, want 200-299")},
		{"a site by its name", HTTP{Host: "www.example.org", Path: "/healthz", BodyContains: "ready"}, checktest.Pass},
		{"a site by its name, with a port", HTTP{Host: "www.example.org:80", Path: "/healthz"}, checktest.Pass},
		{
			"another name",
			HTTP{Host: "other.example.org", Path: "/healthz"},
			checktest.Fail(check.Status, "status 404, want 200-299"),
		},
		{"a redirect is not followed", site("/old", ""), checktest.Fail(check.Status, "status 301, want 200-299")},
		{
			"an accepted redirect",
			HTTP{Host: "www.example.org", Path: "/old", Status: statusSet(t, "200,300-399")},
			checktest.Pass,
		},
		{"busy", site("/busy", ""), checktest.Fail(check.Status, "status 503, want 200-299")},
		{
			"an accepted 503",
			HTTP{Host: "www.example.org", Path: "/busy", Status: statusSet(t, "503"), BodyContains: "busy"},
			checktest.Pass,
		},
		{"no content", site("/empty", ""), checktest.Pass},
		{
			"no content, but a text is wanted",
			site("/empty", "ready"),
			checktest.Fail(check.Body, `body: "ready" not found in 0 bytes`),
		},
		{"a missing text", site("/healthz", "ok"), checktest.Fail(check.Body, `body: "ok" not found in 6 bytes`)},
		{
			"a pattern",
			HTTP{Host: "www.example.org", Path: "/healthz", BodyMatch: regexp.MustCompile(`^re\w+\n$`)},
			checktest.Pass,
		},
		{"HEAD", HTTP{Method: "HEAD", Host: "www.example.org", Path: "/healthz"}, checktest.Pass},
		{
			"the server drops the request",
			site("/drop", ""),
			checktest.Fail(check.Protocol, "the server closed without an answer"),
		},
		{
			"a request with all parts, without compression",
			HTTP{
				Host: "www.example.org", Path: "/echo?a=b&c=%20", Method: "POST", RequestBody: []byte("hello"),
				Header:       http.Header{"X-Probe": {"7"}},
				BodyContains: "POST /echo?a=b&c=%20 HTTP/1.1|luavs|7||close|5",
			},
			checktest.Pass,
		},
		{
			"TLS to a plain port",
			HTTP{TLS: true},
			checktest.Fail(check.TLS, "TLS handshake: first record does not look like a TLS handshake"),
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := newHTTP(t, tt.settings)

			got := askWithoutLeaks(t, c, addr, tt.want)

			checktest.Expect(t, got, tt.want)
		})
	}
}

func TestNoCookieIsStored(t *testing.T) {
	servertest.Installed(t, "nginx")
	addr := checktest.Nginx(t, checktest.NginxSites)
	c := newHTTP(t, site("/cookie", "cookie=[]"))
	for range 2 {
		got := ask(t, c, addr)

		checktest.Expect(t, got, checktest.Pass)
	}
}

func TestProxyOfTheEnvironmentIsIgnored(t *testing.T) {
	servertest.Installed(t, "nginx")
	addr := checktest.Nginx(t, checktest.NginxSites)
	for _, name := range []string{"http_proxy", "HTTP_PROXY", "all_proxy"} {
		t.Setenv(name, "http://"+servertest.Port(t).String())
	}

	got := ask(t, newHTTP(t, site("/healthz", "ready")), addr)

	checktest.Expect(t, got, checktest.Pass)
}

func TestConcurrentRuns(t *testing.T) {
	servertest.Installed(t, "nginx")
	addr := checktest.Nginx(t, checktest.NginxSites)
	c := newHTTP(t, site("/healthz", "ready"))
	results := make(chan check.Result)
	checktest.LeavesNothing(t, func() {
		for range 50 {
			go func() { results <- ask(t, c, addr) }()
		}
		for range 50 {
			checktest.Expect(t, <-results, checktest.Pass)
		}
	})
}

func TestHTTPCredentials(t *testing.T) {
	servertest.Installed(t, "nginx")
	addr := checktest.Nginx(t, `server { listen LISTEN; location / {
		if ($http_authorization = "Basic bHVhdnM6c2VjcmV0OnM=") { return 200 "user"; }
		if ($http_authorization = "Bearer token.1") { return 200 "token"; }
		return 401; } }`)
	tests := []struct {
		name string
		auth Auth
		want check.Result
	}{
		{"a user and a password", Auth{User: "luavs", Password: "secret:s"}, checktest.Pass},
		{"a token", Auth{Bearer: "token.1"}, checktest.Pass},
		{
			"another password",
			Auth{User: "luavs", Password: "guess"},
			checktest.Fail(check.Status, "status 401, want 200-299"),
		},
		{"no credentials", Auth{}, checktest.Fail(check.Status, "status 401, want 200-299")},
	}
	for _, tt := range tests {
		got := ask(t, newHTTP(t, HTTP{Auth: tt.auth}), addr)

		checktest.Expect(t, got, tt.want)
	}
}

func TestHTTP10WithNginx(t *testing.T) {
	servertest.Installed(t, "nginx")
	addr := checktest.Nginx(t, `server { listen LISTEN; location / { return 200 "$request $host"; } }`)
	c := newHTTP(t, HTTP{
		Version:   HTTP10,
		Host:      "a.example",
		BodyMatch: regexp.MustCompile(`^GET / HTTP/1\.0 a\.example$`),
	})

	got := ask(t, c, addr)

	checktest.Expect(t, got, checktest.Pass)
}
