package luaapi

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"testing"

	"luavs/checks/checktest"
	"luavs/checks/servertest"
	"luavs/luaapi/scripttest"
)

func TestEachCheckOverTCPSendsItsAddresses(t *testing.T) {
	t.Parallel()
	all := append([]string{
		`check.tcp { %s }`, `check.tls { %s }`, `check.http { %s }`, `check.https { %s }`, `check.grpc { %s }`,
		`check.dns { transport = "tcp", %s }`, `check.agent { port = PORT, %s }`,
	}, tcpChecks...)
	for family, ip := range map[string]string{"TCP4": "127.0.0.1", "TCP6": "::1"} {
		l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.ParseIP(ip)})
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		port := fmt.Sprint(l.Addr().(*net.TCPAddr).Port)
		for _, check := range all {
			check = fmt.Sprintf(strings.Replace(check, "PORT", port, 1), `proxy_protocol = "v1"`)
			c := loadCheck(t, "127.0.0.1:"+port, check) // a run can have any target
			done := make(chan struct{})
			go func() {
				defer close(done)
				conn, err := l.Accept()
				if err != nil {
					t.Error(err)
					return
				}
				defer conn.Close()
				want := fmt.Sprintf("PROXY %s %s %s %d %s\r\n", family, ip, ip, conn.RemoteAddr().(*net.TCPAddr).Port, port)
				if got, err := bufio.NewReader(conn).ReadString('\n'); got != want {
					t.Errorf("%s: sent %q, %v; want %q", check, got, err, want)
				}
			}()
			runCheck(t, c, l.Addr().String())
			<-done
		}
	}
}

func TestProxyProtocolWithAServerThatDemandsAddresses(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "nginx") {
		return
	}
	addr := checktest.Nginx(t, `server { listen LISTEN proxy_protocol;
		if ($proxy_protocol_port != $remote_port) { return 403; }
		return 200 "from $proxy_protocol_addr to $proxy_protocol_server_addr";
	}`)
	expectResults(t, addr.String(),
		`check.http { proxy_protocol = "v1", source = "127.0.0.2", body = "from 127.0.0.2 to 127.0.0.1" }`, "pass",
		`check.tcp { proxy_protocol = "v1", source = "127.0.0.2", send = "GET / HTTP/1.0\r\n\r\n", expect = "from 127.0.0.2 to 127.0.0.1" }`, "pass",
		`check.tcp { send = "PROXY UNKNOWN\r\nGET / HTTP/1.0\r\n\r\n", expect = "403 Forbidden" }`, "pass")
}

func TestProxyProtocolWithDovecot(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "dovecot-imapd", "dovecot-pop3d") || !servertest.AsRoot(t) {
		return
	}
	proxied := servertest.Port(t)
	cert, key := scripttest.Certificate(t)
	startDovecot(t, cert, key, fmt.Sprintf(`
haproxy_trusted_networks = 127.0.0.1
service imap-login {
  inet_listener proxied {
    address = 127.0.0.1
    port = %d
    haproxy = yes
  }
}
`, proxied.Port()))
	expectResults(t, proxied.String(),
		`check.imap { proxy_protocol = "v1", tls = "starttls", verify = false }`, "pass",
		`check.imap { proxy_protocol = "v2" }`, "pass",
		`check.tcp { proxy_protocol = "v1", expect = "* OK" }`, "pass")
}

func TestAKindKeepsItsOwnProxyProtocolSetting(t *testing.T) {
	const check = `(function()
		check.define("own", { proxy_protocol = false }, function(rs, o) return o.proxy_protocol == true and o.route == nil end)
		return check.own { proxy_protocol = true }
	end)()`
	expectResult(t, "127.0.0.1:1", check, "pass")
}

func TestChecksOverUDPRefuseAProxyHeader(t *testing.T) {
	for _, check := range append([]string{`check.dns { %s }`}, udpChecks...) {
		check = fmt.Sprintf(check, `proxy_protocol = "v1"`)
		_, err := Load(t.Context(), "policy.lua", []byte("local c = "+check), Options{})
		if err == nil || !strings.Contains(err.Error(), "proxy_protocol") {
			t.Errorf("%s: %v", check, err)
		}
	}
}
