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
	"regexp"
	"slices"
	"strings"
	"time"

	gomail "github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"

	"luavs/internal/dns"
	"luavs/internal/textfmt"
)

// Each mail is sent over an SMTP connection of its own.

// maxReplies limits all replies of a mail server together, in bytes.
const maxReplies = 1 << 20

// A limitedConn is a connection whose reads go through a size limit.
type limitedConn struct {
	net.Conn
	limited io.Reader
}

func (c limitedConn) Read(b []byte) (int, error) { return c.limited.Read(b) }

// send delivers one mail over a new connection.
func (m *Mail) send(ctx context.Context, message Message) error {
	conn, err := dns.Dialer{}.DialContext(ctx, "tcp", m.Server)
	if err != nil {
		return unsentError{err}
	}
	defer conn.Close()

	// The SMTP client takes no context, so an expired deadline interrupts it instead.
	stop := context.AfterFunc(ctx, func() { conn.SetDeadline(time.Now()) })
	defer stop()

	limited := limitedConn{Conn: conn, limited: io.LimitReader(conn, maxReplies)}
	client, err := m.openSession(limited, message.Host)
	if err != nil {
		return unsentError{err}
	}
	return m.deliver(client, message)
}

// openSession greets the server, starts TLS and logs in. The host is the name of this director.
func (m *Mail) openSession(conn net.Conn, host string) (*smtp.Client, error) {
	if m.TLSMode == ImplicitTLS {
		conn = tls.Client(conn, m.TLS.Config())
	}
	name, _, _ := net.SplitHostPort(m.Server)
	c, err := smtp.NewClient(conn, name)
	if err != nil {
		return nil, err
	}

	helo := cmp.Or(m.Helo, greetingName(host, conn.LocalAddr()))
	if err := c.Hello(helo); err != nil {
		return nil, err
	}
	if m.TLSMode == StartTLS {
		if err := c.StartTLS(m.TLS.Config()); err != nil {
			return nil, explainStartTLS(err)
		}
	}
	if err := m.login(c, name); err != nil {
		return nil, err
	}
	return c, nil
}

// explainStartTLS adds the likely fix to an error of STARTTLS.
func explainStartTLS(err error) error {
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		const advice = "set roots to the server's CA, or server_name to a name in its certificate"
		return fmt.Errorf("start TLS: %w; %s", err, advice)
	}
	return fmt.Errorf(`start TLS: %w; for a relay without it, write tls = "none"`, err)
}

// login authenticates if a user or a password is set. It uses PLAIN, or LOGIN with a server that offers only that, as
// Exchange does.
func (m *Mail) login(c *smtp.Client, serverName string) error {
	password, err := m.PasswordFile.Or(m.Password)
	if err != nil {
		return err
	}
	if m.User == "" && password == "" {
		return nil
	}

	// A password must never travel to another machine in clear text.
	const allowUnencrypted = false
	_, list := c.Extension("AUTH")
	offered := strings.Fields(strings.ToUpper(list))
	if slices.Contains(offered, "LOGIN") && !slices.Contains(offered, "PLAIN") {
		return c.Auth(smtp.LoginAuth(m.User, password, serverName, allowUnencrypted))
	}
	return c.Auth(smtp.PlainAuth("", m.User, password, serverName, allowUnencrypted))
}

// deliver sends a mail to all recipients that the server accepts. If the server refuses some, the mail names them, and
// the error is a [refusedError]. It does not use [gomail.Client.Send], which sends nothing if one address is refused.
func (m *Mail) deliver(c *smtp.Client, message Message) error {
	from := &mail.Address{Address: cmp.Or(m.From.Address, "luavs@"+mailDomain(message.Host))}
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
		message.Text += refusalNote(to.Address, err)
	}
	if !refused.delivered {
		return refused
	}

	if err := sendData(c, m.compose(from.Address, message)); err != nil {
		return err
	}
	if len(refused.reasons) > 0 {
		return refused
	}
	return nil
}

// refusalNote returns the paragraph that tells the other recipients who has not received a mail.
func refusalNote(to string, reason error) string {
	verb := "deferred"
	if isPermanent(reason) {
		verb = "refused"
	}
	return fmt.Sprintf("\n\nThe mail server %s %s: %v", verb, to, reason)
}

// sendData transfers the content of a mail, and ends the session.
func sendData(c *smtp.Client, content *gomail.Msg) error {
	w, err := c.Data()
	if err != nil {
		return err
	}
	if _, err := content.WriteTo(w); err != nil {
		return err
	}
	defer c.Quit()

	// Close reads the server's verdict on the content.
	err = w.Close()
	if isPermanent(err) {
		return fmt.Errorf("%w: %w", errMailRejected, err)
	}
	return err
}

// mailDomain returns a host name as mail servers accept it. Exim, for one, refuses underscores.
func mailDomain(host string) string {
	return cmp.Or(strings.ReplaceAll(host, "_", "-"), "localhost")
}

func (m *Mail) recipients() (all []*mail.Address) {
	for _, to := range m.To {
		all = append(all, &mail.Address{Address: to})
	}
	return all
}

func (m *Mail) compose(from string, message Message) *gomail.Msg {
	subject := textfmt.OneLine("[" + message.Host + "] " + message.Subject)
	body := fmt.Sprintf("%s\n\nSent by %s on %s.\n", message.Text, message.Policy, message.Host)

	msg := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	msg.FromMailAddress(&mail.Address{Name: cmp.Or(m.From.Name, "LuaVS"), Address: from})
	msg.ToMailAddress(m.recipients()...)
	msg.Subject(textfmt.Printable(subject, maxMailSubject))
	// This header suppresses automatic replies, such as out-of-office notices (RFC 3834).
	msg.SetGenHeader("Auto-Submitted", "auto-generated")
	msg.SetBodyString(gomail.TypeTextPlain, body)
	return msg
}

// fullName matches a fully qualified domain name, but not an IP address.
var fullName = regexp.MustCompile(`^([A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?\.)+[A-Za-z]([A-Za-z0-9-]*[A-Za-z0-9])?$`)

// greetingName returns the name for EHLO: that of the host if it is fully qualified, and otherwise the address from
// which it has connected (RFC 5321, 4.1.4). Postfix is often set to refuse a short name.
func greetingName(host string, local net.Addr) string {
	name := mailDomain(host)
	from, isTCP := local.(*net.TCPAddr)
	if fullName.MatchString(name) || !isTCP {
		return name
	}
	ip := from.AddrPort().Addr().Unmap().WithZone("")
	if ip.Is6() {
		return "[IPv6:" + ip.String() + "]"
	}
	return "[" + ip.String() + "]"
}
