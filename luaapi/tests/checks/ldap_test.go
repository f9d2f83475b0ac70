package checks_test

import (
	"io"
	"net"
	"net/netip"
	"strings"
	"testing"

	"luavs/checks/check"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/recorded"
	"luavs/internal/testkit/servertest"
)

// slapdConfig configures OpenLDAP's server with one account. Package servertest replaces DIR.
const slapdConfig = `include /etc/ldap/schema/core.schema
pidfile DIR/pid
database ldif
directory DIR/db
suffix dc=example,dc=org
rootdn cn=health,dc=example,dc=org
rootpw s3cret
`

// These fields of check.ldap refer to the account in slapdConfig.
const (
	ldapAccount = `bind_dn = "cn=health,dc=example,dc=org"`
	ldapLogin   = ldapAccount + `, password = "s3cret"`
)

// slapd returns an LDAP server. The directives precede slapdConfig, and may refer to the files DIR/cert.pem and
// DIR/key.pem.
func slapd(t *testing.T, recording, directives string) recorded.Server {
	cert, key := luatest.Certificate(t)
	start := func(t *testing.T) netip.AddrPort { return startSlapd(t, cert, key, directives).Addr }
	return recorded.Server{Name: recording, Start: start, Cert: cert, Key: key}
}

// startSlapd starts an LDAP server that logs each operation.
func startSlapd(t *testing.T, cert, key, directives string) *servertest.Server {
	t.Helper()
	servertest.Installed(t, "slapd")
	server := servertest.New(t, servertest.Nobody)
	server.Mkdir("db")
	server.Write("cert.pem", cert)
	server.Write("key.pem", key)
	config := server.Write("slapd.conf", directives+slapdConfig)

	command := "/usr/sbin/slapd -d stats -h ldap://127.0.0.1:PORT -f " + config
	server.Start("slapd", command, server.Listening)
	return server
}

// Without an unbind, the server would log a lost connection for each check.
func TestLDAPCheckUnbinds(t *testing.T) {
	t.Parallel()
	const (
		bindSucceeded = "\x30\x0c\x02\x01\x01\x61\x07\x0a\x01\x00\x04\x00\x04\x00"
		unbind        = "\x30\x05\x02\x01\x02\x42\x00"
	)
	requests := make(chan []byte, 1)
	addr := luatest.Listener(t, func(conn net.Conn) {
		io.WriteString(conn, bindSucceeded)
		all, _ := io.ReadAll(conn)
		requests <- all
	})

	expectResult(t, addr, `check.ldap {}`, "pass")

	for range policytest.Hosts {
		if got := policytest.AwaitValue(t, "the requests", requests); !strings.HasSuffix(string(got), unbind) {
			t.Errorf("got the requests %q, want them to end with %q", got, unbind)
		}
	}
}

func TestExtendedSlapdUnderstandsTheUnbind(t *testing.T) {
	servertest.Extended(t)
	t.Parallel()
	server := startSlapd(t, "", "", "")

	expectResult(t, server.Addr.String(), `check.ldap {}`, "pass")

	awaitOutput(t, server, "UNBIND", 1)
}

func TestLDAPCheckOfAServerWithoutTLS(t *testing.T) {
	t.Parallel()
	slapd(t, "slapd", "").Test(t, testLDAPWithoutTLS)
}

func testLDAPWithoutTLS(t *testing.T, server netip.AddrPort) {
	addr := server.String()

	t.Run("an anonymous check passes", func(t *testing.T) {
		expectResult(t, addr, `check.ldap {}`, "pass")
	})
	t.Run("only a valid account passes", func(t *testing.T) {
		// The length of this name does not fit in one byte of the request.
		longName := "cn=" + strings.Repeat("long", 100) + ",dc=example,dc=org"
		const (
			invalidCredentials = "fail status: result code 49 (invalid credentials)"
			invalidName        = "fail status: result code 34"
		)

		expectResults(t, addr, []checkCase{
			{`check.ldap { ` + ldapLogin + ` }`, "pass"},
			{`check.ldap { ` + ldapAccount + `, password = "wrong" }`, invalidCredentials},
			{`check.ldap { bind_dn = "` + longName + `", password = "x" }`, invalidCredentials},
			{`check.ldap { bind_dn = "no dn", password = "x" }`, invalidName},
		})
	})
	t.Run("StartTLS fails", func(t *testing.T) {
		const protocolError = "fail status: StartTLS: result code 2"

		expectResult(t, addr, `check.ldap { tls = "starttls" }`, protocolError)
	})
	t.Run("implicit TLS fails", func(t *testing.T) {
		result := loadAndRunCheck(t, addr, `check.ldap { tls = "implicit", timeout = "300ms" }`)

		if result.Outcome != check.Fail {
			t.Errorf("got %q, want a failure", describeResult(result))
		}
		// The server either rejects the handshake or waits for more data.
		if result.Cause != check.TLS && result.Cause != check.Timeout {
			t.Errorf("got %q, want the cause tls or timeout", describeResult(result))
		}
	})
	t.Run("the IMAP check waits in vain for a greeting", func(t *testing.T) {
		expectResult(t, addr, `check.imap { timeout = "300ms" }`, "fail timeout: ")
	})
}

func TestLDAPCheckLogsInOnlyOverStartTLSIfTheServerRequiresIt(t *testing.T) {
	t.Parallel()
	const directives = `TLSCertificateFile DIR/cert.pem
TLSCertificateKeyFile DIR/key.pem
security tls=1
`
	const confidentialityRequired = "fail status: result code 13"

	slapd(t, "slapd-tls", directives).Test(t, func(t *testing.T, server netip.AddrPort) {
		expectResults(t, server.String(), []checkCase{
			{`check.ldap {}`, "pass"},
			{`check.ldap { ` + ldapLogin + ` }`, confidentialityRequired},
			{`check.ldap { ` + ldapLogin + `, tls = "starttls", verify = false }`, "pass"},
			{`check.ldap { ` + ldapLogin + `, tls = "starttls" }`, "fail tls: certificate: "},
		})
	})
}

// Many directories reject anonymous binds. The rejection still shows that the server works.
func TestLDAPCheckWithoutAnAccountPassesIfAnonymousBindsAreRejected(t *testing.T) {
	t.Parallel()
	const unwillingToPerform = "fail status: result code 53"

	slapd(t, "slapd-no-anonymous", "disallow bind_anon\n").Test(t, func(t *testing.T, server netip.AddrPort) {
		expectResults(t, server.String(), []checkCase{
			{`check.ldap {}`, "pass"},
			{`check.ldap { ` + ldapLogin + ` }`, "pass"},
			{`check.ldap { ` + ldapAccount + ` }`, unwillingToPerform},
		})
	})
}

// An element of an LDAP message consists of a tag, a length and the content. The length is either one byte, or 0x80+n
// followed by n bytes (X.690, 8.1.3). Servers are free to choose, and Active Directory always uses four bytes.
func TestLDAPCheckReadsAllFormsOfLength(t *testing.T) {
	t.Parallel()
	// These are tags.
	const (
		message      = "\x30"
		bindResponse = "\x61"
		searchDone   = "\x65"
	)
	// These are complete elements. A result code is followed by an empty name and an empty message.
	const (
		messageID   = "\x02\x01\x01"
		noDetails   = "\x04\x00\x04\x00"
		success     = "\x0a\x01\x00" + noDetails
		unavailable = "\x0a\x01\x34" + noDetails
	)
	// This prefix and one more byte make a length of four bytes.
	const long = "\x84\x00\x00\x00"

	tests := []struct{ name, response, want string }{
		{
			name:     "the short form",
			response: message + "\x0c" + messageID + bindResponse + "\x07" + success,
			want:     "pass",
		},
		{
			name:     "one byte",
			response: message + "\x81\x0d" + messageID + bindResponse + "\x81\x07" + success,
			want:     "pass",
		},
		{
			name:     "two bytes",
			response: message + "\x82\x00\x0e" + messageID + bindResponse + "\x82\x00\x07" + success,
			want:     "pass",
		},
		{
			name:     "Active Directory",
			response: message + long + "\x10" + messageID + bindResponse + long + "\x07" + success,
			want:     "pass",
		},
		{
			name:     "Active Directory is unavailable",
			response: message + long + "\x10" + messageID + bindResponse + long + "\x07" + unavailable,
			want:     "fail status: result code 52",
		},
		{
			name: "four bytes for the message ID and the result code too",
			response: message + long + "\x18" + "\x02" + long + "\x01\x01" +
				bindResponse + long + "\x0b" + "\x0a" + long + "\x01\x00" + noDetails,
			want: "pass",
		},
		{
			name:     "eight bytes",
			response: message + "\x88\x00\x00\x00\x00\x00\x00\x00\x0c" + messageID + bindResponse + "\x07" + success,
			want:     "pass",
		},
		{
			name:     "a length of 4 GiB",
			response: message + "\x84\xff\xff\xff\xff" + messageID,
			want:     "fail protocol: the answer is not a bind response",
		},
		{
			name:     "a length that a Lua number cannot hold",
			response: message + "\x88\xff\xff\xff\xff\xff\xff\xff\xff" + messageID,
			want:     "fail protocol: byte 1: the number 18446744073709551615 is too large",
		},
		{
			name:     "the response to another operation",
			response: message + "\x0c" + messageID + searchDone + "\x07" + success,
			want:     "fail protocol: the answer is not a bind response",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			addr := serveCannedResponse(t, tt.response)

			expectResult(t, addr, `check.ldap {}`, tt.want)
		})
	}
}
