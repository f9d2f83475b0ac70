package notify

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/mail"
	"net/netip"
	"strings"

	"luavs/checks/check"
	"luavs/checks/credential"
	"luavs/checks/tlsclient"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/settings"
)

// A tlsMode says when a connection to a mail server begins to use TLS.
type tlsMode string

const (
	noTLS       tlsMode = "none"
	startTLS    tlsMode = "starttls"
	implicitTLS tlsMode = "implicit"
)

const (
	defaultMailServer = "127.0.0.1:25"

	// implicitTLSPort is the port on which mail servers expect TLS from the first byte (RFC 8314).
	implicitTLSPort = "465"
)

// A mailer sends messages by SMTP.
type mailer struct {
	server string
	to     []string

	// from is the sender. An empty name or address is replaced by a default when a mail is sent.
	from mail.Address

	// helo is the name for EHLO. If it is empty, [greetingName] chooses one.
	helo string

	secure tlsMode
	tls    *tlsclient.Client

	user, password string
	passwordFile   credential.SecretFile
}

// readMail reads notify.mail {...}. It is a [receiverReader].
func readMail(f *args.Fields, n *Notifier) (identity string) {
	m := &mailer{server: f.String("server", defaultMailServer), helo: readHelo(f)}
	for _, text := range f.Strings("to") {
		recipient := readAddress(f, "to", text)
		m.to = append(m.to, recipient.Address)
	}
	if len(m.to) == 0 {
		f.Mistake("to", `is missing: to = "ops@example.org"`)
	}
	if f.Has("from") {
		m.from = readAddress(f, "from", f.String("from", ""))
	}
	m.readSecurity(f)

	sendTo := func(ctx context.Context, to []string, message Message) error {
		err := m.withRecipients(to).sendOrSimulate(ctx, n, message)
		if err != nil {
			return fmt.Errorf("mail server %s: %w", m.server, err)
		}
		return nil
	}
	b := &backlog{notifier: n, recipients: m.to, sendTo: sendTo}
	n.sendToReceiver = b.send
	n.retryDeferred = b.retry
	return strings.Join(m.to, ",")
}

// sendOrSimulate sends a mail, or passes it to the simulation if the policy runs in luavs test.
func (m *mailer) sendOrSimulate(ctx context.Context, n *Notifier, message Message) error {
	simulation := n.host.Mocks
	if simulation == nil {
		return m.send(ctx, message)
	}
	fields := map[string]string{"to": strings.Join(m.to, ", "), "subject": message.Subject, "text": message.Text}
	reply, err := simulation.Call(ctx, n.What, fields)
	if reply.Reach == check.Refuses {
		return unsentError{err}
	}
	return err
}

// withRecipients returns a copy of the mailer that sends to the given recipients.
func (m mailer) withRecipients(to []string) *mailer {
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

// readSecurity reads the fields for TLS and authentication.
func (m *mailer) readSecurity(f *args.Fields) {
	name, port, err := net.SplitHostPort(m.server)
	if err != nil {
		f.Mistake("server", `want a host and a port such as "mail.example.org:587", got %q`, m.server)
	}
	fallback := defaultTLSMode(name, port)
	m.secure = tlsMode(f.Enum("tls", string(fallback), string(noTLS), string(startTLS), string(implicitTLS)))

	trust := settings.ReadTrust(f)
	trust.ServerName = cmp.Or(trust.ServerName, name)
	m.tls, err = tlsclient.Open(trust)
	settings.NoteSettings(f, err)

	m.user = f.String("user", "")
	m.password, m.passwordFile = settings.ReadSecret(f, "password")
}

// defaultTLSMode requires TLS of every mail server, except for a relay on the director itself.
func defaultTLSMode(host, port string) tlsMode {
	if port == implicitTLSPort {
		return implicitTLS
	}
	// The host is what the user has written. A name yields the zero address, which is not a loopback address.
	ip, _ := netip.ParseAddr(host)
	if ip.IsLoopback() || host == "localhost" {
		return noTLS
	}
	return startTLS
}
