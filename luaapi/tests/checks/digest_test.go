package checks_test

import (
	"crypto/md5"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"luavs/engine/model"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// These tests cover keepalived's HTTP_GET with a digest, which becomes a function of the library.

const digestPage = "ok\n"

func serveDigestPage(t *testing.T, page string) *httptest.Server {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, page) }))
	t.Cleanup(server.Close)
	return server
}

// loadDigestCheck returns a check that expects digestPage from a server, with further keywords.
func loadDigestCheck(t *testing.T, server *httptest.Server, keywords string) model.Check {
	addr := netip.MustParseAddrPort(server.Listener.Addr().String())
	src := fmt.Sprintf(`require "keepalived"
		virtual_server "10.0.0.1 80" {
		  real_server "%v %d" { HTTP_GET { url { path "/", digest "%x" }, connect_timeout (60), %s } },
		}`, addr.Addr(), addr.Port(), md5.Sum([]byte(digestPage)), keywords)
	return policytest.Load(t, "policy.lua", src, policy.Options{}).Config().Services[0].Servers[0].Checks[0]
}

func TestADigestCheckFailsAServerThatRefusesNewClients(t *testing.T) {
	server := serveDigestPage(t, digestPage)
	addr := server.Listener.Addr().String()
	check := loadDigestCheck(t, server, "")
	policytest.ExpectPrefix(t, "at first", describeResult(runCheck(t, check, addr)), "pass")

	// The server still responds on the connection that it has.
	server.Listener.Close()

	policytest.ExpectPrefix(t, "without a listener", describeResult(runCheck(t, check, addr)), "fail refused")
}

func TestADigestCheckBlamesTheServerOnlyForItsOwnFaults(t *testing.T) {
	for _, tt := range []struct{ name, page, keywords, want string }{
		{"another page", "broken", "", "fail verdict: digest"},
		{"an address that the director lacks", digestPage, `bindto "192.0.2.99"`, "unknown local"},
	} {
		server := serveDigestPage(t, tt.page)

		result := runCheck(t, loadDigestCheck(t, server, tt.keywords), server.Listener.Addr().String())

		policytest.ExpectPrefix(t, tt.name, describeResult(result), tt.want)
	}
}

// A run that rejected the connection of another, and then its own earlier attempts, could connect until it timed out.
func TestDigestChecksOfOneServerConnectOnceEach(t *testing.T) {
	const pages, rounds = 8, 5
	var connections atomic.Int64
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, digestPage) }))
	server.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			connections.Add(1)
		}
	}
	server.StartTLS()
	t.Cleanup(server.Close)
	addr := netip.MustParseAddrPort(server.Listener.Addr().String())
	var checkers strings.Builder
	for page := range pages {
		fmt.Fprintf(&checkers, `SSL_GET { url { path "/%d", digest "%x" }, connect_timeout (60) },`, page, md5.Sum([]byte(digestPage)))
	}
	src := fmt.Sprintf(`require "keepalived"
		virtual_server "10.0.0.1 80" { real_server "%v %d" { %s } }`, addr.Addr(), addr.Port(), &checkers)

	var running sync.WaitGroup
	for _, check := range policytest.Load(t, "policy.lua", src, policy.Options{}).Config().Services[0].Servers[0].Checks {
		running.Go(func() {
			for range rounds {
				policytest.ExpectPrefix(t, check.ID, describeResult(runCheck(t, check, addr.String())), "pass")
			}
		})
	}
	running.Wait()

	if got := connections.Load(); got != pages*rounds {
		t.Errorf("got %d connections, want %d", got, pages*rounds)
	}
}

// Neither of these functions has the name of a policy file, but they are not built in.
func TestAUsersCheckStillGetsTheErrorOfARequest(t *testing.T) {
	server := serveDigestPage(t, digestPage)
	addr := server.Listener.Addr().String()
	server.Close()
	for _, function := range []string{
		`load("return not http.get(closed)")`,
		`coroutine.wrap(function() while true do coroutine.yield(not http.get(closed)) end end)`,
	} {
		src := fmt.Sprintf(`closed = %q
			virtual_server "10.0.0.1:80" { real_server %q { check = check.lua { (%s) } } }`, server.URL, addr, function)
		check := policytest.Load(t, "policy.lua", src, policy.Options{}).Config().Services[0].Servers[0].Checks[0]

		policytest.ExpectPrefix(t, function, describeResult(runCheck(t, check, addr)), "pass")
	}
}
