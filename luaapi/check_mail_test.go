package luaapi

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"strings"
	"testing"

	"luavs/checks/servertest"
	"luavs/luaapi/scripttest"
)

func TestProbesOfMail(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "dovecot-imapd", "dovecot-pop3d") || !servertest.AsRoot(t) {
		return
	}
	cert, key := scripttest.Certificate(t)
	d, pop := startDovecot(t, cert, key, "")
	secure := fmt.Sprintf(`tls = "starttls", server_name = "mail.example.org", roots = [[%s]]`, cert)
	for addr, kind := range map[string]string{d.Addr.String(): "imap", pop: "pop3"} {
		expectResults(t, addr,
			`check.`+kind+` {}`, "pass",
			`check.`+kind+` { timeout = "5s", user = "health", password = "s3cret" }`, "pass",
			`check.`+kind+` { timeout = "5s", user = "health", password = "s3cret", `+secure+` }`, "pass",
			`check.`+kind+` { timeout = "10s", user = "health", password = "wrong" }`, "fail status: ",
			`check.`+kind+` { tls = "starttls" }`, "fail tls: certificate: ",
			`check.`+kind+` { tls = "starttls", verify = false }`, "pass",
			`check.`+kind+` { tls = "implicit" }`, "fail tls: ",
			`check.nntp {}`, "fail protocol: ")
	}
	d.Mkdir("mail/broken")
	if err := os.Chmod(d.Path("mail/broken"), 0); err != nil {
		t.Fatal(err)
	}
	expectResult(t, pop, `check.pop3 { timeout = "10s", user = "broken", password = "s3cret" }`, "fail status: mailbox: -ERR")
}

// startDovecot returns a server for IMAP, and its address for POP3. Settings are added to its configuration.
func startDovecot(t *testing.T, cert, key, settings string) (d *servertest.Server, pop string) {
	d, popAddr := servertest.New(t, servertest.Nobody), servertest.Port(t)
	d.Write("cert.pem", cert)
	d.Write("key.pem", key)
	conf := d.Write("dovecot.conf", strings.ReplaceAll(dovecotConfig, "POP", fmt.Sprint(popAddr.Port()))+settings)
	d.Start("dovecot-imapd dovecot-pop3d", "/usr/sbin/dovecot -F -c "+conf, passes(t, d, `check.imap {}`))
	return d, popAddr.String()
}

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
}
service stats {
  chroot =
}
`

func TestProbeOfSMTP(t *testing.T) {
	t.Parallel()
	if !servertest.Installed(t, "exim4-daemon-light") || !servertest.AsRoot(t) {
		return
	}
	cert, key := scripttest.Certificate(t)
	secure := fmt.Sprintf(`tls = "starttls", server_name = "mail.example.org", roots = [[%s]]`, cert)
	expectResults(t, startExim(t, cert, key).String(),
		`check.smtp { timeout = "5s" }`, "pass",
		`check.smtp { timeout = "5s", esmtp = false }`, "pass",
		`check.smtp { timeout = "5s", helo = "lb.example.org", `+secure+` }`, "pass",
		`check.smtp { timeout = "5s", tls = "starttls" }`, "fail tls: certificate: ",
		`check.smtp { timeout = "5s", helo = "junk_!" }`, "fail status: EHLO junk_!: 501",
		`check.smtp { timeout = "5s", esmtp = false, helo = "junk_!" }`, "fail status: HELO junk_!: 501",
		`check.smtp { timeout = "5s", tls = "implicit" }`, "fail tls: TLS handshake: ",
		`check.nntp { timeout = "5s" }`, "fail status: greeting: 220 ",
		`check.pop3 { timeout = "5s" }`, "fail protocol: ")
}

func startExim(t *testing.T, cert, key string) netip.AddrPort {
	d := servertest.New(t, servertest.Root) // it accepts such a configuration only from root, and becomes Debian-exim
	d.Mkdir("spool")
	d.Write("cert.pem", key+cert)
	for _, name := range []string{"", "spool", "cert.pem"} {
		if err := os.Chmod(d.Path(name), 0o777); err != nil {
			t.Fatal(err)
		}
	}
	conf := d.Write("exim.conf", `primary_hostname = mail.example.org
spool_directory = DIR/spool
log_file_path = DIR/spool/%slog
tls_advertise_hosts = *
tls_certificate = DIR/cert.pem
keep_environment =
helo_accept_junk_hosts =
`)
	d.Start("exim4-daemon-light", "/usr/sbin/exim4 -C "+conf+" -bdf -oX 127.0.0.1.PORT -oP DIR/pid", passes(t, d, `check.smtp {}`))
	return d.Addr
}

// RabbitMQ is too large for a test, so a simple server sends its messages.
func TestProbeOfAMQP(t *testing.T) {
	t.Parallel()
	start := "\x01\x00\x00\x00\x00\x00\x09\x00\x0a\x00\x0a\x00\x09abc\xce"
	speaks := func(answer string) string {
		return scripttest.Listener(t, func(c net.Conn) {
			header := make([]byte, 8)
			if _, err := io.ReadFull(c, header); err == nil && string(header) == "AMQP\x00\x00\x09\x01" {
				io.WriteString(c, answer)
				io.Copy(io.Discard, c)
			}
		})
	}
	for answer, want := range map[string]string{
		start:                          "pass",
		"AMQP\x00\x01\x00\x00":         "fail protocol: the server does not speak AMQP 0-9-1",
		start[:len(start)-1] + "x":     "fail protocol: the frame is incomplete",
		start[:8] + "\x32" + start[9:]: "fail protocol: method 50.10, want 10.10",
	} {
		expectResult(t, speaks(answer), `check.amqp {}`, want)
	}
}

func TestProbeOfNNTP(t *testing.T) {
	t.Parallel()
	news := scripttest.Listener(t, func(c net.Conn) { // as INN 2.7 to a machine that may also send it news
		reader := false
		io.WriteString(c, "200 news.example.org InterNetNews server INN 2.7.1 ready (transit mode)\r\n")
		for lines := bufio.NewScanner(c); lines.Scan(); {
			switch line := lines.Text(); {
			case line == "QUIT":
				return
			case line == "MODE READER":
				reader = true
				io.WriteString(c, "201 news.example.org InterNetNews NNRP server INN 2.7.1 ready (no posting)\r\n")
			case !reader:
				io.WriteString(c, "401 MODE-READER\r\n")
			case line == "GROUP local.test":
				io.WriteString(c, "211 3 1 3 local.test\r\n")
			default:
				io.WriteString(c, "411 no such group\r\n")
			}
		}
	})
	expectResults(t, news,
		`check.nntp {}`, "pass",
		`check.nntp { group = "local.test" }`, "pass",
		`check.nntp { group = "local.other" }`, "fail status: GROUP: 411 no such group")
	expectResult(t, scripttest.TextServer(t, "400 overloaded\r\n"), `check.nntp {}`, "fail status: greeting: 400 overloaded")
}
