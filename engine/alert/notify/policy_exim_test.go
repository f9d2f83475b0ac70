//go:build !mutate

package notify_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/servertest"
)

// eximConfig offers only AUTH LOGIN, and only after STARTTLS. It defers oncall until the file "open" exists, and
// logs the sender and the recipients of each mail that it accepts.
const eximConfig = `primary_hostname = mail.example.org
spool_directory = DIR/spool
log_file_path = DIR/spool/%slog
tls_advertise_hosts = *
tls_certificate = DIR/cert.pem
keep_environment =
host_lookup =
queue_only
log_selector = +received_recipients
headers_charset = UTF-8
acl_smtp_data = message
acl_smtp_rcpt = recipient
begin acl
recipient:
  require authenticated = *
  defer local_parts = oncall
        !condition = ${if exists{DIR/open}}
  accept
message:
  accept logwrite = $sender_helo_name: sender <$sender_address>, shown as $h_from:
begin authenticators
login:
  driver = plaintext
  public_name = LOGIN
  server_advertise_condition = ${if def:tls_in_cipher}
  server_prompts = Username:: : Password::
  server_condition = ${if and{{eq{$auth1}{lb}}{eq{$auth2}{s3cret}}}}
`

// eximNotifier declares a notifier for that server. Its arguments are the address of the server and the password.
const eximNotifier = `notify.mail {
	to = { "ops@example.org", "oncall@example.org" },
	from = "Shop Één <lb@example.org>",
	server = "%v", tls = "starttls", verify = false,
	user = "lb", password = %q,
	helo = "director.example.org",
	gather = "1s",
}`

const eximPackage = "exim4-daemon-light"

// An exim is a real mail server that runs with eximConfig.
type exim struct{ *servertest.Server }

// startExim starts the server. It runs as root, because Exim accepts a configuration of this kind from no other user.
func startExim(t *testing.T) exim {
	t.Helper()
	server := servertest.New(t, servertest.Root)
	server.Mkdir("spool")
	cert, key := luatest.Certificate(t)
	server.Write("cert.pem", key+cert)

	// Exim changes to its own user before it uses these.
	for _, name := range []string{"", "spool", "cert.pem"} {
		if err := os.Chmod(server.Path(name), 0o777); err != nil {
			t.Fatal(err)
		}
	}

	config := server.Write("exim.conf", eximConfig)
	server.Start(eximPackage, "/usr/sbin/exim4 -C "+config+" -bdf -oX 127.0.0.1.PORT -oP DIR/pid", server.Listening)
	return exim{server}
}

// mainLog returns Exim's log. It is empty as long as the file does not exist.
func (e exim) mainLog() string {
	text, _ := os.ReadFile(e.Path("spool/mainlog"))
	return string(text)
}

// mailsFor counts the mails that Exim has accepted for a recipient.
func (e exim) mailsFor(user string) int {
	return strings.Count(e.mainLog(), " for "+user+"@example.org\n")
}

// policy returns a policy whose notifier logs in to the server with the given password.
func (e exim) policy(password string) string {
	return shop("web1") + fmt.Sprintf(eximNotifier, e.Addr, password)
}

func TestExtendedARealMailServerGetsEachMailOnce(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, eximPackage)
	servertest.AsRoot(t)
	server := startExim(t)

	// A wrong password is refused.
	d := startDirector(t, realNetwork, server.policy("wrong"))
	err := d.policy.Notifiers()[0].Test(t.Context())
	wantError(t, err, "535")

	// With the right one, ops gets the mail and oncall is deferred.
	d.reload(server.policy("s3cret"))
	d.fail("web1")
	servertest.Await(t, func() error {
		logged := d.logged.String()
		isDeferred := strings.Contains(logged, "to oncall@example.org: 451")
		return servertest.Want(isDeferred, "got this log, want a deferral in it:\n%s", logged)
	})

	// The deferred mail survives a restart, and goes to oncall alone.
	server.Write("open", "")
	d.restart(server.policy("s3cret"))
	servertest.Await(t, func() error {
		got := server.mailsFor("oncall")
		return servertest.Want(got == 1, "got %d mails for oncall, want 1", got)
	})
	if got := server.mailsFor("ops"); got != 1 {
		t.Errorf("got %d mails for ops, want 1", got)
	}

	// Exim logs UTF-8 in octal.
	const sender = `director.example.org: sender <lb@example.org>, shown as Shop \303\211\303\251n <lb@example.org>`
	wantContains(t, server.mainLog(), sender)
}
