//go:build !mutate

package notify_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"luavs/checks/servertest"
	"luavs/luaapi/scripttest"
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

func TestRealMailServer(t *testing.T) {
	const debian = "exim4-daemon-light"
	if !servertest.Installed(t, debian) || !servertest.AsRoot(t) {
		return
	}
	exim := servertest.New(t, servertest.Root) // it accepts such a configuration only from root
	exim.Mkdir("spool")
	cert, key := scripttest.Certificate(t)
	exim.Write("cert.pem", key+cert)
	for _, name := range []string{"", "spool", "cert.pem"} {
		if err := os.Chmod(exim.Path(name), 0o777); err != nil {
			t.Fatal(err)
		}
	}
	exim.Start(debian, "/usr/sbin/exim4 -C "+exim.Write("exim.conf", eximConfig)+" -bdf -oX 127.0.0.1.PORT -oP DIR/pid",
		exim.Listening)
	mails := func(to string) int {
		log, _ := os.ReadFile(exim.Path("spool/mainlog"))
		return strings.Count(string(log), " for "+to+"@example.org\n")
	}
	policy := func(password string) string {
		return shop("web1") + fmt.Sprintf(`notify.mail { to = { "ops@example.org", "oncall@example.org" }, from = "Shop Één <lb@example.org>",
			server = "%v", tls = "starttls", verify = false, user = "lb", password = %q, gather = "1s",
			helo = "director.example.org" }`, exim.Addr, password)
	}

	d := newDirector(t, nil, policy("wrong"))
	wantIn(t, d.policy.Notifiers()[0].Test(t.Context()), "535")
	d.reload(policy("s3cret"))
	d.fail("web1")
	servertest.Await(t, func() error {
		log := d.logged.String()
		return servertest.Want(strings.Contains(log, "to oncall@example.org: 451"), "no deferral is logged:\n%s", log)
	})
	exim.Write("open", "")
	d.restart(policy("s3cret"))
	servertest.Await(t, func() error { return servertest.Want(mails("oncall") == 1, "oncall has %d mails", mails("oncall")) })
	if got := mails("ops"); got != 1 {
		t.Errorf("ops got %d mails, want 1", got)
	}
	log, _ := os.ReadFile(exim.Path("spool/mainlog"))
	wantIn(t, string(log), `director.example.org: sender <lb@example.org>, shown as Shop \303\211\303\251n <lb@example.org>`) // Exim logs UTF-8 in octal
}
