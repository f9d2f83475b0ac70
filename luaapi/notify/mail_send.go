package notify

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/mail"
	"slices"
	"strings"
	"time"

	gomail "github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"

	"luavs/checks"
	"luavs/checks/dns"
)

// maxReplies limits all replies of a mail server together, in bytes.
const maxReplies = 1 << 20

type limitedConn struct {
	net.Conn
	limited io.Reader
}

func (c limitedConn) Read(b []byte) (int, error) { return c.limited.Read(b) }

func (m *mailer) send(ctx context.Context, message Message) error {
	conn, err := dns.Dialer{}.DialContext(ctx, "tcp", m.server)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.SetDeadline(time.Now()) })()
	c, err := m.greet(limitedConn{conn, io.LimitReader(conn, maxReplies)}, message.Host)
	if err != nil {
		return err
	}
	return m.deliver(c, message)
}

func (m *mailer) greet(conn net.Conn, host string) (*smtp.Client, error) {
	if m.secure == implicitTLS {
		conn = tls.Client(conn, m.tls.Config())
	}
	name, _, _ := net.SplitHostPort(m.server)
	c, err := smtp.NewClient(conn, name)
	if err != nil {
		return nil, err
	}
	helo := cmp.Or(m.helo, greetingName(host, conn.LocalAddr()))
	if err := c.Hello(helo); err != nil {
		return nil, err
	}
	if m.secure == startTLS {
		err := c.StartTLS(m.tls.Config())
		if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); untrusted {
			return nil, fmt.Errorf("start TLS: %w; set roots to the server's CA, or server_name to a name in its certificate", err)
		}
		if err != nil {
			return nil, fmt.Errorf(`start TLS: %w; for a relay without it, write tls = "none"`, err)
		}
	}
	return c, m.login(c, name)
}

// login uses PLAIN, or LOGIN with a server that offers it instead, as Exchange does.
func (m *mailer) login(c *smtp.Client, serverName string) error {
	password, err := m.passwordFile.Or(m.password)
	if err != nil {
		return err
	}
	if m.user == "" && password == "" {
		return nil
	}
	const allowUnencrypted = false // no password goes to another machine in the clear
	_, list := c.Extension("AUTH")
	offered := strings.Fields(strings.ToUpper(list))
	if slices.Contains(offered, "LOGIN") && !slices.Contains(offered, "PLAIN") {
		return c.Auth(smtp.LoginAuth(m.user, password, serverName, allowUnencrypted))
	}
	return c.Auth(smtp.PlainAuth("", m.user, password, serverName, allowUnencrypted))
}

// deliver sends to all recipients that the server accepts, and tells them of the others. With
// [gomail.Client.Send], one address that is gone would keep the mail from everybody. The others are in a [refusedError].
func (m *mailer) deliver(c *smtp.Client, message Message) error {
	from := &mail.Address{Address: cmp.Or(m.from.Address, "luavs@"+mailDomain(message.Host))}
	if err := c.Mail(from.String()); err != nil {
		return fmt.Errorf("from %s: %w", from.Address, err)
	}
	refused := &refusedError{reasons: map[string]error{}}
	for _, to := range m.recipients() {
		err := c.Rcpt(to.String())
		if err == nil {
			refused.delivered = true
			continue
		}
		refused.reasons[to.Address] = err
		verb := "deferred"
		if isPermanent(err) {
			verb = "refused"
		}
		message.Text += fmt.Sprintf("\n\nThe mail server %s %s: %v", verb, to.Address, err)
	}
	if !refused.delivered {
		return refused
	}
	w, err := c.Data()
	if err != nil {
		return err
	}
	if _, err := m.compose(from.Address, message).WriteTo(w); err != nil {
		return err
	}
	defer c.Quit()
	err = w.Close()
	if isPermanent(err) {
		return fmt.Errorf("%w: %w", errMailRejected, err)
	}
	if err == nil && len(refused.reasons) > 0 {
		return refused
	}
	return err
}

// mailDomain returns a host name as mail servers accept it. Exim, for one, refuses underscores.
func mailDomain(host string) string {
	return cmp.Or(strings.ReplaceAll(host, "_", "-"), "localhost")
}

func (m *mailer) recipients() (all []*mail.Address) {
	for _, to := range m.to {
		all = append(all, &mail.Address{Address: to})
	}
	return all
}

func (m *mailer) compose(from string, message Message) *gomail.Msg {
	msg := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	msg.FromMailAddress(&mail.Address{Name: cmp.Or(m.from.Name, "LuaVS"), Address: from})
	msg.ToMailAddress(m.recipients()...)
	msg.Subject(checks.Printable(checks.OneLine("["+message.Host+"] "+message.Subject), maxMailSubject))
	msg.SetGenHeader("Auto-Submitted", "auto-generated")
	msg.SetBodyString(gomail.TypeTextPlain, fmt.Sprintf("%s\n\nSent by %s on %s.\n", message.Text, message.Policy, message.Host))
	return msg
}
