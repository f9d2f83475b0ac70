package notify

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/mail"
	"net/netip"
	"net/smtp"
	"strings"
	"time"

	"luavs/checks"
	"luavs/luaapi/args"
	"luavs/luaapi/settings"
)

// A mailer sends messages by SMTP.
type mailer struct {
	to                   []string
	from, server, secure string
	auth                 smtp.Auth
	tls                  *tls.Config
}

func readMail(f *args.Fields, n *Notifier) (identity string) {
	m := &mailer{server: f.String("server", "127.0.0.1:25")}
	for _, text := range f.Strings("to") {
		m.to = append(m.to, readAddress(f, "to", text))
	}
	if len(m.to) == 0 {
		f.Mistake("to", `is missing: to = "ops@example.org"`)
	}
	if f.Has("from") {
		m.from = readAddress(f, "from", f.String("from", ""))
	}
	m.readSecurity(f)
	n.send = func(ctx context.Context, message Message) (err error) {
		if w := n.host.World; w != nil {
			_, err = w.Call(ctx, n.What, map[string]string{"to": strings.Join(m.to, ", "), "subject": message.Subject, "text": message.Text})
		} else {
			err = m.send(ctx, message)
		}
		if err != nil {
			return fmt.Errorf("mail server %s: %w", m.server, err)
		}
		return nil
	}
	return strings.Join(m.to, ",")
}

func readAddress(f *args.Fields, field, text string) string {
	a, err := mail.ParseAddress(text)
	if err != nil {
		f.Mistake(field, `want one address such as "ops@example.org", got %q`, text)
		return ""
	}
	return a.Address
}

func (m *mailer) readSecurity(f *args.Fields) {
	name, port, err := net.SplitHostPort(m.server)
	if err != nil {
		f.Mistake("server", `want a host and a port such as "mail.example.org:587", got %q`, m.server)
	}
	usual := "starttls"
	if ip, _ := netip.ParseAddr(name); port == "465" {
		usual = "implicit"
	} else if ip.IsLoopback() || name == "localhost" {
		usual = "none"
	}
	m.secure = f.Enum("tls", usual, "none", "starttls", "implicit")
	trust := settings.ReadTrust(f)
	trust.ServerName = cmp.Or(trust.ServerName, name)
	m.tls, err = trust.Config()
	settings.NoteSettings(f, err)
	if user, password := f.String("user", ""), f.String("password", ""); user+password != "" {
		m.auth = smtp.PlainAuth("", user, password, name) // it sends no password in the clear to another machine
	}
}

// limitedConn ends the replies of a server after 1 MiB.
type limitedConn struct {
	net.Conn
	limited io.Reader
}

func (c limitedConn) Read(b []byte) (int, error) { return c.limited.Read(b) }

func (m *mailer) send(ctx context.Context, message Message) error {
	raw, err := new(net.Dialer).DialContext(ctx, "tcp", m.server)
	if err != nil {
		return err
	}
	defer raw.Close()
	defer context.AfterFunc(ctx, func() { raw.SetDeadline(time.Unix(1, 0)) })()
	c, err := m.greet(limitedConn{raw, io.LimitReader(raw, 1<<20)}, message.Host)
	if err != nil {
		return err
	}
	from := cmp.Or(m.from, "luavs@"+message.Host)
	if err := c.Mail(from); err != nil {
		return fmt.Errorf("from %s: %w", from, err)
	}
	var refused []error
	for _, to := range m.to {
		if err := c.Rcpt(to); err != nil { // one address that is gone must not silence the others
			refused = append(refused, fmt.Errorf("to %s: %w", to, err))
			message.Text += fmt.Sprintf("\n\nThe mail server refused %s: %v", to, err)
		}
	}
	if len(refused) == len(m.to) {
		return errors.Join(refused...)
	}
	w, err := c.Data()
	if err != nil {
		return err
	}
	defer c.Quit()
	w.Write(m.text(from, message)) // Close returns its error
	return w.Close()
}

func (m *mailer) greet(conn net.Conn, as string) (*smtp.Client, error) {
	if m.secure == "implicit" {
		conn = tls.Client(conn, m.tls)
	}
	name, _, _ := net.SplitHostPort(m.server)
	c, err := smtp.NewClient(conn, name)
	if err == nil {
		err = c.Hello(cmp.Or(as, "localhost"))
	}
	if err == nil && m.secure == "starttls" {
		if err = c.StartTLS(m.tls); err != nil {
			err = fmt.Errorf(`start TLS: %w; for a relay without it, write tls = "none"`, err)
		}
	}
	if err == nil && m.auth != nil {
		err = c.Auth(m.auth)
	}
	return c, err
}

func (m *mailer) text(from string, message Message) []byte {
	var b bytes.Buffer
	subject := mime.BEncoding.Encode("utf-8", checks.OneLine("["+message.Host+"] "+message.Subject))
	fmt.Fprintf(&b, "From: LuaVS <%s>\r\nTo: %s\r\nSubject: %s\r\nDate: %s\r\nMessage-ID: <%s@%s>\r\n",
		from, strings.Join(m.to, ",\r\n "), subject, time.Now().Format(time.RFC1123Z), rand.Text(), message.Host)
	b.WriteString("Auto-Submitted: auto-generated\r\nMIME-Version: 1.0\r\nContent-Type: text/plain; charset=utf-8\r\n" +
		"Content-Transfer-Encoding: quoted-printable\r\n\r\n")
	body := quotedprintable.NewWriter(&b)
	fmt.Fprintf(body, "%s\n\nSent by %s on %s.\n", message.Text, message.Policy, message.Host)
	body.Close()
	return b.Bytes()
}
