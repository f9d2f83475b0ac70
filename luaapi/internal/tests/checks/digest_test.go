package checks_test

import (
	"crypto/md5"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"

	"luavs/engine/model"
	"luavs/luaapi"
	"luavs/luaapi/internal/policytest"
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
	return policytest.Load(t, "policy.lua", src, luaapi.Options{}).Config().Services[0].Servers[0].Checks[0]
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
