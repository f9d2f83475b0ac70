package notify

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/mail"
	"net/netip"
	"net/textproto"
	"strings"
	"sync"
	"testing"

	"luavs/checks/checktest"
	"luavs/checks/tlsclient"
)

// A relay is a mail server that records what it gets. It does not know gone@.
type relay struct {
	mechanisms string
	tls        *tls.Config // nil: it has no STARTTLS

	mu             sync.Mutex // held while a client is connected
	commands, text string
}

func (r *relay) serve(conn net.Conn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := textproto.NewConn(conn)
	read := func() string {
		line, _ := c.ReadLine()
		r.commands += line + "\n"
		return line
	}
	c.PrintfLine("220 ready")
	for line := read(); line != ""; line = read() {
		switch {
		case strings.HasPrefix(line, "EHLO"):
			c.PrintfLine("250-relay\r\n250 AUTH %s", r.mechanisms)
		case line == "STARTTLS" && r.tls != nil:
			c.PrintfLine("220 go on")
			c = textproto.NewConn(tls.Server(conn, r.tls))
		case line == "STARTTLS", strings.Contains(line, "gone@"):
			c.PrintfLine("550 no")
		case line == "AUTH LOGIN":
			c.PrintfLine("334 VXNlcm5hbWU6")
			read()
			c.PrintfLine("334 UGFzc3dvcmQ6")
			read()
			c.PrintfLine("235 ok")
		case strings.HasPrefix(line, "AUTH PLAIN"):
			c.PrintfLine("235 ok")
		case line == "DATA":
			c.PrintfLine("354 go on")
			text, _ := c.ReadDotBytes()
			r.text = string(text)
			c.PrintfLine("250 ok")
		default: // also for QUIT, where it is wrong: the mail counts as sent anyway
			c.PrintfLine("250 ok")
		}
	}
}

func (r *relay) listen(t *testing.T) netip.AddrPort {
	return checktest.Serve(t, func(c *net.TCPConn) { r.serve(c) })
}

func (r *relay) received() (commands, text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.commands, r.text
}

func mailerFor(server netip.AddrPort) *mailer {
	return &mailer{server: server.String(), to: []string{"ops@example.org"}, secure: noTLS,
		tls: tlsclient.NewClient(tlsclient.TLSSettings{InsecureSkipVerify: true})}
}

func sendTo(t *testing.T, r *relay, m *mailer, message Message) (commands, text string) {
	t.Helper()
	if err := m.send(t.Context(), message); err != nil {
		t.Fatal(err)
	}
	return r.received()
}

func wantText(t *testing.T, got any, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(got), want) {
		t.Errorf("got %q, want %q in it", got, want)
	}
}

func TestALongSubjectIsShortened(t *testing.T) {
	r := new(relay)
	_, text := sendTo(t, r, mailerFor(r.listen(t)), Message{Host: "lb1", Subject: strings.Repeat("web1, ", 50)})
	got, err := mail.ReadMessage(strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	if subject := got.Header.Get("Subject"); len(subject) > 120 || !strings.HasSuffix(subject, "...") {
		t.Errorf("the subject is %q", subject)
	}
}

func TestMailKeepsItsTextAndHeaders(t *testing.T) {
	r := new(relay)
	subject := strings.Repeat("überlastet, ", 8) + "web1"
	body := "grün\n.\n" + strings.Repeat("=", 2000)
	commands, text := sendTo(t, r, mailerFor(r.listen(t)),
		Message{Host: "lb1", Policy: "shop.lua", Subject: subject + "\r\nBcc: other@example.org", Text: body})
	wantText(t, commands, "EHLO [127.0.0.1]\nMAIL FROM:<luavs@lb1>\nRCPT TO:<ops@example.org>\nDATA\nQUIT\n")
	got, err := mail.ReadMessage(strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"From": `"LuaVS" <luavs@lb1>`, "To": "ops@example.org", "Subject": "[lb1] " + subject, "Date": ":", "Message-ID": "@",
		"Auto-Submitted": "auto-generated", "Content-Type": "text/plain", "Content-Transfer-Encoding": "quoted-printable",
	} {
		value, _ := new(mime.WordDecoder).DecodeHeader(got.Header.Get(name))
		wantText(t, value, want)
	}
	if got.Header["Bcc"] != nil {
		t.Error("the subject has added a header")
	}
	decoded, _ := io.ReadAll(quotedprintable.NewReader(got.Body))
	wantText(t, string(decoded), body+"\n\nSent by shop.lua on lb1.\n")
}

func TestMailIsSentByAHostWithoutAValidName(t *testing.T) {
	r := new(relay)
	_, text := sendTo(t, r, mailerFor(r.listen(t)), Message{Host: "(none)"})
	wantText(t, text, "<luavs@(none)>")
	commands, _ := sendTo(t, r, mailerFor(r.listen(t)), Message{Host: "lb_1.example.org"})
	wantText(t, commands, "EHLO lb-1.example.org\nMAIL FROM:<luavs@lb-1.example.org>")
}

func TestMailGreetsWithAFullNameOrAnAddress(t *testing.T) {
	for _, c := range []struct{ host, local, want string }{
		{"lb1.example.org", "192.0.2.1:1025", "lb1.example.org"},
		{"lb1", "192.0.2.1:1025", "[192.0.2.1]"},
		{"10.0.0.1", "192.0.2.1:1025", "[192.0.2.1]"},
		{"(none)", "[2001:db8::1]:1025", "[IPv6:2001:db8::1]"},
		{"", "[fe80::1%eth0]:1025", "[IPv6:fe80::1]"},
	} {
		if got := greetingName(c.host, net.TCPAddrFromAddrPort(netip.MustParseAddrPort(c.local))); got != c.want {
			t.Errorf("%q at %s: got %s, want %s", c.host, c.local, got, c.want)
		}
	}
}

func TestMailReachesTheRecipientsThatAreLeft(t *testing.T) {
	r := new(relay)
	m := mailerFor(r.listen(t))
	m.to = []string{"gone@example.org", "ops@example.org"}
	wantText(t, m.send(t.Context(), Message{}), "delivered to some recipients, but not to gone@example.org: 550")
	_, text := r.received()
	wantText(t, text, "The mail server refused gone@example.org: 550")
	m.to = m.to[:1]
	wantText(t, m.send(t.Context(), Message{}), "to gone@example.org: 550")
}

func TestMailLogsIn(t *testing.T) {
	const plain, login = "AUTH PLAIN AGxiAHMzY3JldA==\n", "AUTH LOGIN\nbGI=\nczNjcmV0\n"
	for mechanisms, want := range map[string]string{"": plain, "CRAM-MD5 LOGIN PLAIN": plain, "LOGIN XOAUTH2": login} {
		r := &relay{mechanisms: mechanisms}
		m := mailerFor(r.listen(t))
		m.user, m.password = "lb", "s3cret"
		commands, _ := sendTo(t, r, m, Message{})
		wantText(t, commands, want)

		near, far := net.Pipe()
		go r.serve(far)
		m.server = "mail.example.org:25"
		_, err := m.openSession(near, "lb1")
		wantText(t, err, "unencrypted connection")
		near.Close()
	}
}

func TestMailUsesTLS(t *testing.T) {
	for _, mode := range []tlsMode{implicitTLS, startTLS} {
		r := &relay{tls: new(tls.Config)}
		ports := map[tlsMode]netip.AddrPort{
			implicitTLS: checktest.ServeTLS(t, r.tls, func(c *tls.Conn) { r.serve(c) }),
			startTLS:    r.listen(t),
		}
		m := mailerFor(ports[mode])
		m.secure = mode
		_, text := sendTo(t, r, m, Message{Text: "web1 down"})
		wantText(t, text, "web1 down")
		m.tls = tlsclient.NewClient(tlsclient.TLSSettings{ServerName: "127.0.0.1"})
		wantText(t, m.send(t.Context(), Message{}), "x509")
		if mode == startTLS {
			wantText(t, m.send(t.Context(), Message{}), "set roots")
		}
	}
	m := mailerFor(new(relay).listen(t))
	m.secure = startTLS
	wantText(t, m.send(t.Context(), Message{}), `write tls = "none"`)
}

func TestMailGivesUpOnEndlessAndSilentServers(t *testing.T) {
	endless := checktest.Serve(t, checktest.Endless("220-"+strings.Repeat("x", 10000)+"\r\n"))
	wantText(t, mailerFor(endless).send(t.Context(), Message{}), "EOF")

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	silent := checktest.Serve(t, func(c *net.TCPConn) {
		io.WriteString(c, "220 ready\r\n")
		c.Read(make([]byte, 1))
		cancel()
		checktest.Hold(c)
	})
	wantText(t, mailerFor(silent).send(ctx, Message{}), "timeout")
}
