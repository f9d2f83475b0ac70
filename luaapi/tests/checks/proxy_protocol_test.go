package checks_test

import (
	"bufio"
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
	"luavs/luaapi/policy"
)

// With the field proxy_protocol, a check begins its connection with a header of HAProxy's PROXY protocol. The header
// names the addresses of the connection, and some servers accept no connection without it.

// expectProxyHeader accepts one connection, and expects a header of version 1 with that connection's addresses. The
// family is "TCP4" or "TCP6".
func expectProxyHeader(t *testing.T, listener net.Listener, family, check string) {
	conn, err := listener.Accept()
	if err != nil {
		t.Error(err)
		return
	}
	defer conn.Close()

	got, err := bufio.NewReader(conn).ReadString('\n')

	client := conn.RemoteAddr().(*net.TCPAddr)
	server := conn.LocalAddr().(*net.TCPAddr)
	want := fmt.Sprintf("PROXY %s %s %s %d %d\r\n", family, client.IP, server.IP, client.Port, server.Port)
	if got != want {
		t.Errorf("%s: got %q (error %v), want %q", check, got, err, want)
	}
}

func TestEachCheckOverTCPCanSendAProxyHeader(t *testing.T) {
	t.Parallel()
	for family, loopback := range map[string]string{"TCP4": "127.0.0.1:0", "TCP6": "[::1]:0"} {
		t.Run(family, func(t *testing.T) {
			listener, err := net.Listen("tcp", loopback)
			if err != nil {
				t.Fatal(err)
			}
			defer listener.Close()
			port := fmt.Sprint(listener.Addr().(*net.TCPAddr).Port)
			checksInGo := []string{
				`check.tcp { %s }`,
				`check.tls { %s }`,
				`check.http { %s }`,
				`check.https { %s }`,
				`check.grpc { %s }`,
				`check.dns { transport = "tcp", %s }`,
				`check.agent { %s }`,
			}

			for _, format := range slices.Concat(checksInGo, tcpChecks) {
				src := fmt.Sprintf(format, `proxy_protocol = "v1", port = `+port)
				// The policy's VIP is IPv4, and so must its server be. The target of a run is independent of both.
				check := policytest.LoadCheck(t, "127.0.0.1:"+port, src)
				var server sync.WaitGroup
				server.Go(func() { expectProxyHeader(t, listener, family, src) })

				runCheck(t, check, listener.Addr().String())
				server.Wait()
			}
		})
	}
}

func TestNginxReadsTheAddressesInTheProxyHeader(t *testing.T) {
	t.Parallel()
	servertest.Installed(t, "nginx")
	addr := checktest.Nginx(t, `server {
		listen LISTEN proxy_protocol;
		if ($proxy_protocol_port != $remote_port) { return 403; }
		return 200 "from $proxy_protocol_addr to $proxy_protocol_server_addr";
	}`)
	const (
		withHeader = `proxy_protocol = "v1", source = "127.0.0.2"`
		addresses  = `"from 127.0.0.2 to 127.0.0.1"`
	)

	expectResults(t, addr.String(), []checkCase{
		{`check.http { ` + withHeader + `, body = ` + addresses + ` }`, "pass"},
		{`check.tcp { ` + withHeader + `, send = "GET / HTTP/1.0\r\n\r\n", expect = ` + addresses + ` }`, "pass"},

		// This case shows that the server really rejects a header without addresses.
		{`check.tcp { send = "PROXY UNKNOWN\r\nGET / HTTP/1.0\r\n\r\n", expect = "403 Forbidden" }`, "pass"},
	})
}

// An IMAP server speaks first, so these checks must send the header before they wait for the greeting.
func TestExtendedDovecotAcceptsTheProxyHeader(t *testing.T) {
	servertest.Extended(t)
	t.Parallel()
	const proxiedListener = `
haproxy_trusted_networks = 127.0.0.1
service imap-login {
  inet_listener proxied {
    address = 127.0.0.1
    port = %d
    haproxy = yes
  }
}
`
	addr := servertest.Port(t)
	cert, key := luatest.Certificate(t)
	startDovecot(t, cert, key, fmt.Sprintf(proxiedListener, addr.Port()))

	expectResults(t, addr.String(), []checkCase{
		{`check.imap { proxy_protocol = "v1", tls = "starttls", verify = false }`, "pass"},
		{`check.imap { proxy_protocol = "v2" }`, "pass"},
		{`check.tcp { proxy_protocol = "v1", expect = "* OK" }`, "pass"},
	})
}

// If a policy defines a kind of check with its own field proxy_protocol, the function gets that field unchanged. The
// built-in field of that name would instead have become part of o.route.
func TestADefinedCheckKeepsItsOwnProxyProtocolField(t *testing.T) {
	const check = `(function()
		check.define("own", { proxy_protocol = false }, function(rs, o)
			return o.proxy_protocol == true and o.route == nil
		end)
		return check.own { proxy_protocol = true }
	end)()`

	expectResult(t, closedPort, check, "pass")
}

func TestChecksOverUDPRejectAProxyHeader(t *testing.T) {
	for _, format := range append([]string{`check.dns { %s }`}, udpChecks...) {
		check := fmt.Sprintf(format, `proxy_protocol = "v1"`)

		policytest.ExpectLoadError(t, "local c = "+check, policy.Options{}, "proxy_protocol")
	}
}
