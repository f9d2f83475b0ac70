package notify

import (
	"context"
	"fmt"
	"net/mail"
	"strings"

	"luavs/checks/check"
	"luavs/checks/credential"
	"luavs/checks/tlsclient"
)

// A TLSMode says when a connection to a mail server begins to use TLS.
type TLSMode string

// These are the values of the Lua field tls.
const (
	NoTLS       TLSMode = "none"
	StartTLS    TLSMode = "starttls"
	ImplicitTLS TLSMode = "implicit"
)

// A Mail is a [Receiver] that gets its messages by SMTP.
type Mail struct {
	Server string
	To     []string

	// From is the sender. An empty name or address is replaced by a default when a mail is sent.
	From mail.Address

	// Helo is the name for EHLO. If it is empty, [greetingName] chooses one.
	Helo string

	TLSMode TLSMode
	TLS     *tlsclient.Client

	User, Password string
	PasswordFile   credential.SecretFile

	// Simulate takes the place of the mail server if it is not nil, as in luavs test.
	Simulate func(ctx context.Context, fields map[string]string) (check.Reply, error)
}

func (m *Mail) attach(n *Notifier) {
	b := &backlog{notifier: n, recipients: m.To, sendTo: m.sendTo}
	n.sendToReceiver = b.send
	n.retryDeferred = b.retry
}

// sendTo sends a mail to some of the recipients.
func (m *Mail) sendTo(ctx context.Context, to []string, message Message) error {
	err := m.withRecipients(to).sendOrSimulate(ctx, message)
	if err != nil {
		return fmt.Errorf("mail server %s: %w", m.Server, err)
	}
	return nil
}

func (m *Mail) sendOrSimulate(ctx context.Context, message Message) error {
	if m.Simulate == nil {
		return m.send(ctx, message)
	}
	fields := map[string]string{"to": strings.Join(m.To, ", "), "subject": message.Subject, "text": message.Text}
	reply, err := m.Simulate(ctx, fields)
	if reply.Reach == check.Refuses {
		return unsentError{err}
	}
	return err
}

// withRecipients returns a copy that sends to the given recipients.
func (m Mail) withRecipients(to []string) *Mail {
	m.To = to
	return &m
}
