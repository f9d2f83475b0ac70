package notify

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/mail"
	"net/netip"
	"strings"

	"luavs/checks/credential"
	"luavs/checks/tlsclient"
	"luavs/luaapi/args"
	"luavs/luaapi/settings"
)

// A tlsMode says when a connection to a mail server begins to use TLS.
type tlsMode string

const (
	noTLS       tlsMode = "none"
	startTLS    tlsMode = "starttls"
	implicitTLS tlsMode = "implicit"
)

// A mailer sends messages by SMTP.
type mailer struct {
	to             []string
	from           mail.Address // its empty parts have defaults
	server         string
	helo           string // empty: see [greetingName]
	user, password string
	secure         tlsMode
	tls            *tlsclient.Client
	passwordFile   credential.SecretFile
}

func readMail(f *args.Fields, n *Notifier) (identity string) {
	m := &mailer{server: f.String("server", "127.0.0.1:25"), helo: readHelo(f)}
	for _, text := range f.Strings("to") {
		m.to = append(m.to, readAddress(f, "to", text).Address)
	}
	if len(m.to) == 0 {
		f.Mistake("to", `is missing: to = "ops@example.org"`)
	}
	if f.Has("from") {
		m.from = readAddress(f, "from", f.String("from", ""))
	}
	m.readSecurity(f)
	sendTo := func(ctx context.Context, to []string, message Message) (err error) {
		if w := n.host.World; w != nil {
			_, err = w.Call(ctx, n.What, map[string]string{"to": strings.Join(to, ", "), "subject": message.Subject, "text": message.Text})
		} else {
			err = m.only(to).send(ctx, message)
		}
		if err != nil {
			return fmt.Errorf("mail server %s: %w", m.server, err)
		}
		return nil
	}
	b := &backlog{notifier: n, recipients: m.to, sendTo: sendTo}
	n.send, n.catchUp = b.send, b.retry
	return strings.Join(m.to, ",")
}

// only returns a mailer for some of the recipients.
func (m mailer) only(to []string) *mailer {
	m.to = to
	return &m
}

func readAddress(f *args.Fields, field, text string) mail.Address {
	a, err := mail.ParseAddress(text)
	if err != nil {
		f.Mistake(field, `want one address such as "ops@example.org", got %q`, text)
		return mail.Address{}
	}
	return *a
}

func (m *mailer) readSecurity(f *args.Fields) {
	name, port, err := net.SplitHostPort(m.server)
	if err != nil {
		f.Mistake("server", `want a host and a port such as "mail.example.org:587", got %q`, m.server)
	}
	usual := startTLS
	if ip, _ := netip.ParseAddr(name); port == "465" {
		usual = implicitTLS
	} else if ip.IsLoopback() || name == "localhost" {
		usual = noTLS
	}
	m.secure = tlsMode(f.Enum("tls", string(usual), string(noTLS), string(startTLS), string(implicitTLS)))
	trust := settings.ReadTrust(f)
	trust.ServerName = cmp.Or(trust.ServerName, name)
	m.tls, err = tlsclient.Open(trust)
	settings.NoteSettings(f, err)
	m.user = f.String("user", "")
	m.password, m.passwordFile = settings.ReadSecret(f, "password")
}
