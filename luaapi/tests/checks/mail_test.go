package checks_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"strings"
	"testing"

	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/recorded"
	"luavs/internal/testkit/servertest"
)

// dovecotConfig accepts any user whose password is s3cret. Package servertest replaces DIR and PORT, and startDovecot
// replaces POP. The socket anvil-auth-penalty is disabled, so that a wrong password does not delay later logins.
const dovecotConfig = `base_dir = DIR/run
state_dir = DIR/state
log_path = /dev/stderr
default_internal_user = nobody
default_login_user = nobody
default_internal_group = nogroup
protocols = imap pop3
ssl = yes
ssl_cert = <DIR/cert.pem
ssl_key = <DIR/key.pem
disable_plaintext_auth = no
auth_failure_delay = 0
mail_location = maildir:DIR/mail/%u
passdb {
  driver = static
  args = password=s3cret
}
userdb {
  driver = static
  args = uid=65534 gid=65534 home=DIR
}
service imap-login {
  chroot =
  inet_listener imap {
    address = 127.0.0.1
    port = PORT
  }
  inet_listener imaps {
    port = 0
  }
}
service pop3-login {
  chroot =
  inet_listener pop3 {
    address = 127.0.0.1
    port = POP
  }
  inet_listener pop3s {
    port = 0
  }
}
service anvil {
  chroot =
  unix_listener anvil-auth-penalty {
    mode = 0
  }
}
service stats {
  chroot =
}
`

// startDovecot starts a mail server with extraConfig appended to its configuration. The address of the returned server
// is the one for IMAP.
func startDovecot(t *testing.T, cert, key, extraConfig string) (server *servertest.Server, pop3Addr netip.AddrPort) {
	servertest.Installed(t, "dovecot-imapd", "dovecot-pop3d")
	servertest.AsRoot(t)
	server = servertest.New(t, servertest.Nobody)
	pop3 := servertest.Port(t)
	server.Write("cert.pem", cert)
	server.Write("key.pem", key)
	config := strings.ReplaceAll(dovecotConfig, "POP", fmt.Sprint(pop3.Port())) + extraConfig
	server.Write("dovecot.conf", config)

	const command = "/usr/sbin/dovecot -F -c DIR/dovecot.conf"
	server.Start("dovecot-imapd dovecot-pop3d", command, passes(t, server, `check.imap {}`))
	return server, pop3
}

const eximConfig = `primary_hostname = mail.example.org
spool_directory = DIR/spool
log_file_path = DIR/spool/%slog
tls_advertise_hosts = *
tls_certificate = DIR/cert.pem
keep_environment =
helo_accept_junk_hosts =
`

// exim returns the server of startExim.
func exim(recording, cert, key string) recorded.Server {
	start := func(t *testing.T) netip.AddrPort { return startExim(t, cert, key) }
	return recorded.Server{Name: recording, Start: start, Cert: cert, Key: key}
}

// startExim starts an SMTP server that offers STARTTLS, and returns its address.
func startExim(t *testing.T, cert, key string) netip.AddrPort {
	servertest.Installed(t, "exim4-daemon-light")
	servertest.AsRoot(t)
	// Exim accepts another configuration file only from root. It then switches to the user Debian-exim, which needs
	// access to the files.
	server := servertest.New(t, servertest.Root)
	server.Mkdir("spool")
	server.Write("cert.pem", key+cert)
	server.Write("exim.conf", eximConfig)
	for _, path := range []string{server.Dir, server.Path("spool"), server.Path("cert.pem")} {
		if err := os.Chmod(path, 0o777); err != nil {
			t.Fatal(err)
		}
	}

	const command = "/usr/sbin/exim4 -C DIR/exim.conf -bdf -oX 127.0.0.1.PORT -oP DIR/pid"
	server.Start("exim4-daemon-light", command, passes(t, server, `check.smtp {}`))
	return server.Addr
}

// verifiedStartTLS returns the fields of a check that upgrades to TLS and trusts a certificate of package scripttest.
func verifiedStartTLS(cert string) string {
	return fmt.Sprintf(`tls = "starttls", server_name = "mail.example.org", roots = [[%s]]`, cert)
}

// mailboxCases returns what check.imap and check.pop3 have in common.
func mailboxCases(check, cert string) []checkCase {
	return []checkCase{
		{check + ` {}`, "pass"},
		{check + ` { user = "health", password = "s3cret" }`, "pass"},
		{check + ` { user = "health", password = "s3cret", ` + verifiedStartTLS(cert) + ` }`, "pass"},
		{check + ` { user = "health", password = "wrong" }`, "fail status: "},
		{check + ` { tls = "starttls" }`, "fail tls: certificate: "},
		{check + ` { tls = "starttls", verify = false }`, "pass"},
		{check + ` { tls = "implicit" }`, "fail tls: "},
		{`check.nntp {}`, "fail protocol: "},
	}
}

func TestIMAPCheck(t *testing.T) {
	t.Parallel()
	cert, key := luatest.Certificate(t)
	start := func(t *testing.T) netip.AddrPort {
		server, _ := startDovecot(t, cert, key, "")
		return server.Addr
	}
	dovecot := recorded.Server{Name: "dovecot-imap", Start: start, Cert: cert, Key: key}

	dovecot.Test(t, func(t *testing.T, server netip.AddrPort) {
		expectResults(t, server.String(), mailboxCases("check.imap", cert))
	})
}

func TestPOP3Check(t *testing.T) {
	t.Parallel()
	cert, key := luatest.Certificate(t)
	start := func(t *testing.T) netip.AddrPort {
		server, pop3 := startDovecot(t, cert, key, "")
		server.Mkdir("mail")
		server.Mkdir("mail/broken")
		if err := os.Chmod(server.Path("mail/broken"), 0); err != nil {
			t.Fatal(err)
		}
		return pop3
	}
	dovecot := recorded.Server{Name: "dovecot-pop3", Start: start, Cert: cert, Key: key}

	dovecot.Test(t, func(t *testing.T, server netip.AddrPort) {
		const unreadableMailbox = `check.pop3 { user = "broken", password = "s3cret" }`

		expectResults(t, server.String(), mailboxCases("check.pop3", cert))
		expectResult(t, server.String(), unreadableMailbox, "fail status: mailbox: -ERR")
	})
}

func TestSMTPCheck(t *testing.T) {
	t.Parallel()
	cert, key := luatest.Certificate(t)

	exim("exim", cert, key).Test(t, func(t *testing.T, server netip.AddrPort) {
		expectResults(t, server.String(), []checkCase{
			{`check.smtp {}`, "pass"},
			{`check.smtp { esmtp = false }`, "pass"},
			{`check.smtp { helo = "lb.example.org", ` + verifiedStartTLS(cert) + ` }`, "pass"},
			{`check.smtp { tls = "starttls" }`, "fail tls: certificate: "},
			{`check.smtp { tls = "implicit" }`, "fail tls: TLS handshake: "},
			{`check.smtp { helo = "junk_!" }`, "fail status: EHLO junk_!: 501"},
			{`check.smtp { helo = "junk_!", esmtp = false }`, "fail status: HELO junk_!: 501"},

			// The checks for other protocols must not accept this server.
			{`check.nntp {}`, "fail status: greeting: 220 "},
			{`check.pop3 {}`, "fail protocol: "},
		})
	})
}

// imitateINN responds as the news server INN 2.7 does to a host that may also feed it articles. Such a host must send
// MODE READER before it can select a group.
func imitateINN(conn net.Conn) {
	io.WriteString(conn, "200 news.example.org InterNetNews server INN 2.7.1 ready (transit mode)\r\n")

	isReader := false
	commands := bufio.NewScanner(conn)
	for commands.Scan() {
		command := commands.Text()
		switch {
		case command == "QUIT":
			return
		case command == "MODE READER":
			isReader = true
			io.WriteString(conn, "201 news.example.org InterNetNews NNRP server INN 2.7.1 ready (no posting)\r\n")
		case !isReader:
			io.WriteString(conn, "401 MODE-READER\r\n")
		case command == "GROUP local.test":
			io.WriteString(conn, "211 3 1 3 local.test\r\n")
		default:
			io.WriteString(conn, "411 no such group\r\n")
		}
	}
}

func TestNNTPCheckSelectsAGroupAsAReader(t *testing.T) {
	t.Parallel()
	addr := luatest.Listener(t, imitateINN)

	expectResults(t, addr, []checkCase{
		{`check.nntp {}`, "pass"},
		{`check.nntp { group = "local.test" }`, "pass"},
		{`check.nntp { group = "local.other" }`, "fail status: GROUP: 411 no such group"},
	})
}

func TestAGreetingThatSaysToTryLaterIsBusy(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ kind, greeting, want string }{
		{"smtp", "421 too many connections", "busy"},
		{"smtp", "421-too many connections", "busy"},
		{"smtp", "554 no service", "fail"},
		{"ftp", "421 too many users", "busy"},
		{"ftp", "530 not from there", "fail"},
		{"nntp", "400 overloaded", "busy"},
		{"nntp", "502 no permission", "fail"},
	} {
		addr := luatest.TextServer(t, tt.greeting+"\r\n")
		reason := " status: greeting: " + tt.greeting
		expectResult(t, addr, "check."+tt.kind+" {}", tt.want+reason)
		expectResult(t, addr, "check."+tt.kind+` { rules = "ldirectord" }`, "fail"+reason)
	}
}
