package httpcheck

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"

	"luavs/checks/check"
	"luavs/internal/secret"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

// redirectSite is a site on a port other than 80, so that names without a port are other servers.
const redirectSite = `server { listen LISTEN; absolute_redirect off; port_in_redirect off;
	location = /end      { return 200 "$request_method end $args $http_authorization\n"; }
	location = /one      { return 302 /end?a=b; }
	location = /two      { return 301 one; }
	location = /absolute { return 307 http://$http_host/end; }
	location = /listener { return 301 http://$host:$server_port/end; }
	location = /self     { return 302 /self; }
	location = /other    { return 302 http://127.0.0.1:1/end; }
	location = /name     { return 302 http://localhost:$server_port/end; }
	location = /secure   { return 301 https://$http_host/end; }
	location = /see      { return 303 /end; }
	location = /keep     { return 308 /end; }
	location = /dots     { return 302 ../../end; }
	location = /user     { return 302 http://a:b@$http_host/end; }
	location = /network  { return 302 //127.0.0.1:1/end; }
	location = /file     { return 302 file:///etc/passwd; }
	location = /fragment { return 302 /end#there; }
}`

func TestRedirectsWithNginx(t *testing.T) {
	servertest.Installed(t, "nginx")
	addr := checktest.Nginx(t, redirectSite)
	at := addr.String()
	away := func(code, to string) check.Result {
		return checktest.Fail(check.Status, "status "+code+`: a redirect to "`+to+`", which is not this server`)
	}
	tests := []struct {
		name     string
		settings HTTP
		want     check.Result
	}{
		{"off by default", HTTP{Path: "/one"}, checktest.Fail(check.Status, "status 302, want 200-299")},
		{"one", HTTP{Path: "/one", Redirects: 1, BodyContains: "GET end a=b"}, checktest.Pass},
		{"two, one of them relative", HTTP{Path: "/two", Redirects: 2, BodyContains: "end"}, checktest.Pass},
		{
			"too many",
			HTTP{Path: "/two", Redirects: 1},
			checktest.Fail(check.Status, `status 302: more than 1 redirects, the last one to "/end?a=`+secret.Mark("b")+`"`),
		},
		{
			"a loop",
			HTTP{Path: "/self", Redirects: 10},
			checktest.Fail(check.Status, `status 302: more than 10 redirects, the last one to "/self"`),
		},
		{"no redirect", HTTP{Path: "/end", Redirects: 3}, checktest.Pass},
		{"an absolute URL of this server", HTTP{Path: "/absolute", Redirects: 1, BodyContains: "end"}, checktest.Pass},
		{
			"an absolute URL with the Host header",
			HTTP{Path: "/absolute", Host: "www.example.org", Redirects: 1, BodyContains: "end"},
			checktest.Pass,
		},
		{"the checked port, which Host omits", HTTP{Path: "/listener", Host: "shop", Redirects: 1}, checktest.Pass},
		{"the checked port instead of that in Host", HTTP{Path: "/listener", Host: "[fd00::1]:81", Redirects: 1}, checktest.Pass},
		{"another port", HTTP{Path: "/other", Redirects: 1}, away("302", "http://127.0.0.1:1/end")},
		{
			"another name of the same address",
			HTTP{Path: "/name", Redirects: 1},
			away("302", strings.Replace("http://"+at+"/end", "127.0.0.1", "localhost", 1)),
		},
		{"another scheme", HTTP{Path: "/secure", Redirects: 1}, away("301", "https://"+at+"/end")},
		{"a URL without a scheme", HTTP{Path: "/network", Redirects: 1}, away("302", "//127.0.0.1:1/end")},
		{"a URL with credentials", HTTP{Path: "/user", Redirects: 1}, away("302", "http://"+secret.Mark("a:b")+"@"+at+"/end")},
		{"a file", HTTP{Path: "/file", Redirects: 1}, away("302", "file:///etc/passwd")},
		{"a path with dots", HTTP{Path: "/dots", Redirects: 1, BodyContains: "end"}, checktest.Pass},
		{"a fragment", HTTP{Path: "/fragment", Redirects: 1, BodyContains: "end"}, checktest.Pass},
		{
			"303 changes PUT to GET",
			HTTP{Method: "PUT", Path: "/see", Redirects: 1, BodyContains: "GET end"},
			checktest.Pass,
		},
		{
			"302 changes POST to GET",
			HTTP{Method: "POST", RequestBody: []byte("x"), Path: "/one", Redirects: 1, BodyContains: "GET end"},
			checktest.Pass,
		},
		{"303 keeps HEAD", HTTP{Method: "HEAD", Path: "/see", Redirects: 1}, checktest.Pass},
		{
			"308 keeps the method",
			HTTP{Method: "DELETE", Path: "/keep", Redirects: 1, BodyContains: "DELETE end"},
			checktest.Pass,
		},
		{
			"credentials are sent again",
			HTTP{Path: "/one", Redirects: 1, Auth: Auth{Bearer: "t"}, BodyContains: "Bearer t"},
			checktest.Pass,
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

func redirectTo(status int, location string) *http.Response {
	return &http.Response{StatusCode: status, Header: http.Header{"Location": {location}}}
}

func TestTheStatusOfARedirectDecidesTheMethod(t *testing.T) {
	c := newHTTP(t, HTTP{Redirects: 1})
	for _, tt := range []struct {
		status       int
		method, want string
	}{
		{301, "POST", "GET"},
		{302, "POST", "GET"},
		{302, "PUT", "PUT"},
		{303, "PUT", "GET"},
		{303, "HEAD", "HEAD"},
		{307, "POST", "POST"},
		{308, "POST", "POST"},
	} {
		req := &request{method: tt.method, scheme: "http", authority: "web", path: "/", body: []byte("x")}

		next, err := c.nextRequest(req, redirectTo(tt.status, "/next"), 1)

		name := fmt.Sprint(tt.status, " after ", tt.method)
		if next == nil {
			t.Fatalf("%s: got the error %v, want a request", name, err)
		}
		expect(t, name+": method", next.method, tt.want)
		expect(t, name+": keeps the body", next.body != nil, tt.want == tt.method)
	}
}

func TestRedirectsAreFollowedUpToTheLimit(t *testing.T) {
	addr := checktest.Serve(t, func(c *net.TCPConn) {
		req, err := http.ReadRequest(bufio.NewReader(c))
		if err != nil {
			return
		}
		// Every response has a Location, but only those on the way to /xx are redirects.
		status := http.StatusFound
		if req.URL.Path == "/xx" {
			status = http.StatusCreated
		}
		fmt.Fprintf(c, "HTTP/1.1 %d\r\nLocation: %sx\r\n\r\n", status, req.URL.Path)
	})
	for limit, want := range map[int]check.Result{
		0:            checktest.Fail(check.Status, "status 302, want 200-299"),
		1:            checktest.Fail(check.Status, `status 302: more than 1 redirects, the last one to "/xx"`),
		2:            checktest.Passing("status 201"),
		MaxRedirects: checktest.Passing("status 201"),
	} {
		got := ask(t, newHTTP(t, HTTP{Version: HTTP10, Redirects: limit}), addr)

		checktest.Expect(t, got, want)
	}
}

// A redirect to HTTPS repeats the query of the check, and reasons appear in logs and alerts.
func TestTheReasonHidesATokenThatARedirectRepeats(t *testing.T) {
	c := newHTTP(t, HTTP{Redirects: 1})
	req := &request{scheme: "http", authority: "web", path: "/health?token=hunter2"}
	for _, redirectsLeft := range []int{0, 1} {
		_, err := c.nextRequest(req, redirectTo(http.StatusMovedPermanently, "https://web"+req.path), redirectsLeft)

		expectMatch(t, "reason", fmt.Sprint(err), `"https://web/health\?token=hidden:[0-9a-f]+"`)
	}
}

func TestALocationMustStayOnTheServer(t *testing.T) {
	req := &request{scheme: "http", authority: "web", path: "/a/b"}
	for location, want := range map[string]string{
		"c?d#e":           "/a/c?d",
		"http://WEB:80/c": "/c",
		"http://web:81/c": "",
		"https://web/c":   "",
		"//other/c":       "",
		"http://me@web/c": "",
	} {
		path, isSameServer := req.resolveLocation(location)

		expect(t, location+": path", path, want)
		expect(t, location+": same server", isSameServer, want != "")
	}
}

// FuzzLocation checks that every accepted Location header leads to a path that cannot end the request line.
func FuzzLocation(f *testing.F) {
	for _, text := range []string{
		"/a", "a?b#c", "//x/", "http://www.example.org/", "HTTP://WWW.example.org:80", "../..", "\r\nX: y", "mailto:a",
		"http://a@www.example.org/", "?q", "%",
	} {
		f.Add(text)
	}
	q := &request{scheme: "http", authority: "www.example.org", path: "/start/x?y"}
	f.Fuzz(func(t *testing.T, location string) {
		path, isSameServer := q.resolveLocation(location)
		if isSameServer {
			expectMatch(t, "path", path, `^/[^ \r\n\t#]*$`)
		}
	})
}
