package luaapi

import (
	"io"
	"net"
	"strings"
	"testing"

	"luavs/checks/servertest"
	"luavs/luaapi/scripttest"
)

const slapdConfig = `include /etc/ldap/schema/core.schema
pidfile DIR/pid
database ldif
directory DIR/db
suffix dc=example,dc=org
rootdn cn=health,dc=example,dc=org
rootpw s3cret
`

// startSlapd starts an LDAP server with more global directives, which logs each
// operation.
func startSlapd(t *testing.T, directives string) *servertest.Server {
	d := servertest.New(t, servertest.Nobody)
	d.Mkdir("db")
	cert, key := scripttest.Certificate(t)
	d.Write("cert.pem", cert)
	d.Write("key.pem", key)
	conf := d.Write("slapd.conf", directives+slapdConfig)
	d.Start("slapd", "/usr/sbin/slapd -d stats -h ldap://127.0.0.1:PORT -f "+conf, passes(t, d, `check.ldap {}`))
	return d
}

func TestProbeOfLDAP(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "slapd") {
		return
	}
	d := startSlapd(t, "")
	awaitOutput(t, d, "UNBIND", 1)
	expectResults(t, d.Addr.String(),
		`check.ldap { bind_dn = "cn=health,dc=example,dc=org", password = "s3cret" }`, "pass",
		`check.ldap { bind_dn = "cn=health,dc=example,dc=org", password = "wrong" }`, "fail status: result code 49 (invalid credentials)",
		`check.ldap { bind_dn = "cn=`+strings.Repeat("long", 100)+`,dc=example,dc=org", password = "x" }`, "fail status: result code 49",
		`check.ldap { bind_dn = "no dn", password = "x" }`, "fail status: result code 34",
		`check.ldap { tls = "implicit", timeout = "300ms" }`, "fail t", // tls, or timeout: it waits for more
		`check.ldap { tls = "starttls" }`, "fail status: StartTLS: result code 2",
		`check.imap { timeout = "300ms" }`, "fail ")
}

func TestProbeOfLDAPWithStartTLS(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "slapd") {
		return
	}
	d := startSlapd(t, "TLSCertificateFile DIR/cert.pem\nTLSCertificateKeyFile DIR/key.pem\nsecurity tls=1\n")
	const login = `bind_dn = "cn=health,dc=example,dc=org", password = "s3cret"`
	expectResults(t, d.Addr.String(),
		`check.ldap { `+login+` }`, "fail status: result code 13",
		`check.ldap { `+login+`, tls = "starttls", verify = false }`, "pass",
		`check.ldap { `+login+`, tls = "starttls" }`, "fail tls: certificate: ")
}

// Many directories reject anonymous binds.
func TestProbeOfLDAPWithoutAnonymousBinds(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "slapd") {
		return
	}
	d := startSlapd(t, "disallow bind_anon\n")
	expectResults(t, d.Addr.String(),
		`check.ldap { bind_dn = "cn=health,dc=example,dc=org", password = "s3cret" }`, "pass",
		`check.ldap { bind_dn = "cn=health,dc=example,dc=org" }`, "fail status: result code ")
}

// The length of an element may have several forms (X.690, 8.1.3), and servers
// choose: Active Directory always takes four bytes.
func TestProbeOfLDAPReadsAllFormsOfLength(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, answer, want string }{
		{"short", "\x30\x0c\x02\x01\x01\x61\x07\x0a\x01\x00\x04\x00\x04\x00", "pass"},
		{"one byte", "\x30\x81\x0d\x02\x01\x01\x61\x81\x07\x0a\x01\x00\x04\x00\x04\x00", "pass"},
		{"two bytes", "\x30\x82\x00\x0e\x02\x01\x01\x61\x82\x00\x07\x0a\x01\x00\x04\x00\x04\x00", "pass"},
		{"Active Directory", "\x30\x84\x00\x00\x00\x10\x02\x01\x01\x61\x84\x00\x00\x00\x07\x0a\x01\x00\x04\x00\x04\x00", "pass"},
		{"Active Directory refuses", "\x30\x84\x00\x00\x00\x10\x02\x01\x01\x61\x84\x00\x00\x00\x07\x0a\x01\x34\x04\x00\x04\x00", "fail status: result code 52"},
		{"all in four bytes", "\x30\x84\x00\x00\x00\x18\x02\x84\x00\x00\x00\x01\x01\x61\x84\x00\x00\x00\x0b\x0a\x84\x00\x00\x00\x01\x00\x04\x00\x04\x00", "pass"},
		{"eight bytes", "\x30\x88\x00\x00\x00\x00\x00\x00\x00\x0c\x02\x01\x01\x61\x07\x0a\x01\x00\x04\x00\x04\x00", "pass"},
		{"too long", "\x30\x84\xff\xff\xff\xff\x02\x01\x01", "fail protocol: the answer is not a bind response"},
		{"beyond a number", "\x30\x88\xff\xff\xff\xff\xff\xff\xff\xff\x02\x01\x01", "fail protocol: "},
		{"another operation", "\x30\x0c\x02\x01\x01\x65\x07\x0a\x01\x00\x04\x00\x04\x00", "fail protocol: the answer is not a bind response"},
	} {
		server := scripttest.Listener(t, func(conn net.Conn) {
			io.WriteString(conn, c.answer)
			io.Copy(io.Discard, conn)
		})
		if got := describeResult(resultFrom(t, server, `check.ldap {}`)); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}
