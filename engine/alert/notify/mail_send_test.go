package notify

import (
	"context"
	"crypto/tls"
	"encoding/base64"
	"io"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/mail"
	"path/filepath"
	"strings"
	"testing"

	"luavs/checks/credential"
	"luavs/checks/tlsclient"
	"luavs/internal/testkit/checktest"
)

// mustSend sends a mail, and ends the test if that fails.
func mustSend(t *testing.T, m *Mail, message Message) {
	t.Helper()
	if err := m.send(t.Context(), message); err != nil {
		t.Fatalf("got the error %q, want the mail to be sent", err)
	}
}

// sendAndParse sends a mail to a new relay, and returns it as it has arrived.
func sendAndParse(t *testing.T, message Message) *mail.Message {
	t.Helper()
	server := &smtpRelay{}
	mustSend(t, server.start(t), message)

	received, err := mail.ReadMessage(strings.NewReader(server.receivedContent()))
	if err != nil {
		t.Fatal(err)
	}
	return received
}

func TestTheEnvelopeOfAMailNamesTheHost(t *testing.T) {
	tests := []struct{ rule, host, want string }{
		{
			rule: "a host with a short name greets with its address",
			host: "lb1",
			want: "EHLO [127.0.0.1]\nMAIL FROM:<luavs@lb1>\nRCPT TO:<ops@example.org>\nDATA\nQUIT\n",
		},
		{
			rule: "an underscore is replaced",
			host: "lb_1.example.org",
			want: "EHLO lb-1.example.org\nMAIL FROM:<luavs@lb-1.example.org>",
		},
	}
	for _, tt := range tests {
		t.Run(tt.rule, func(t *testing.T) {
			server := &smtpRelay{}

			mustSend(t, server.start(t), Message{Host: tt.host})

			wantContains(t, server.receivedCommands(), tt.want)
		})
	}
}

func TestAHostWithoutAValidNameCanSendMail(t *testing.T) {
	received := sendAndParse(t, Message{Host: "(none)"})

	wantContains(t, received.Header.Get("From"), "<luavs@(none)>")
}

func TestTheHeaderOfAMail(t *testing.T) {
	subject := strings.Repeat("überlastet, ", 8) + "web1"
	wantInHeader := map[string]string{
		"From":                      `"LuaVS" <luavs@lb1>`,
		"To":                        "ops@example.org",
		"Subject":                   "[lb1] " + subject,
		"Date":                      ":",
		"Message-ID":                "@",
		"Auto-Submitted":            "auto-generated",
		"Content-Type":              "text/plain",
		"Content-Transfer-Encoding": "quoted-printable",
	}

	received := sendAndParse(t, Message{Host: "lb1", Subject: subject})

	var decoder mime.WordDecoder
	for name, want := range wantInHeader {
		value, err := decoder.DecodeHeader(received.Header.Get(name))
		wantError(t, err, "")
		wantContains(t, value, want)
	}
}

func TestASubjectCannotAddAHeader(t *testing.T) {
	received := sendAndParse(t, Message{Subject: "web1\r\nBcc: other@example.org"})

	if got := received.Header["Bcc"]; got != nil {
		t.Errorf("got the header Bcc: %q, want none", got)
	}
}

func TestALongSubjectIsShortened(t *testing.T) {
	const maxLength = 120

	received := sendAndParse(t, Message{Host: "lb1", Subject: strings.Repeat("web1, ", 50)})

	subject := received.Header.Get("Subject")
	if len(subject) > maxLength {
		t.Errorf("got a subject of %d bytes, want at most %d", len(subject), maxLength)
	}
	if !strings.HasSuffix(subject, "...") {
		t.Errorf("got the subject %q, want it to end in three dots", subject)
	}
}

func TestTheTextOfAMailArrivesUnchanged(t *testing.T) {
	// SMTP cannot carry any of these as it is: an umlaut, a line with only a dot, and a very long line.
	text := "grün\n.\n" + strings.Repeat("=", 2000)

	received := sendAndParse(t, Message{Host: "lb1", Policy: "shop.lua", Text: text})

	body, err := io.ReadAll(quotedprintable.NewReader(received.Body))
	wantError(t, err, "")
	wantContains(t, string(body), text+"\n\nSent by shop.lua on lb1.\n")
}

func TestAMailReachesTheAcceptedRecipientsAndNamesTheOthers(t *testing.T) {
	server := &smtpRelay{}
	m := server.start(t)
	m.To = []string{"gone@example.org", "busy@example.org", "ops@example.org"}

	err := m.send(t.Context(), Message{})

	wantError(t, err, "delivered to some recipients, but not to busy@example.org: 450")
	wantError(t, err, "to gone@example.org: 550")
	wantContains(t, server.receivedContent(), "The mail server refused gone@example.org: 550")
	wantContains(t, server.receivedContent(), "The mail server deferred busy@example.org: 450")
}

func TestNoMailIsSentIfAllRecipientsAreRefused(t *testing.T) {
	server := &smtpRelay{}
	m := server.start(t)
	m.To = []string{"gone@example.org"}

	err := m.send(t.Context(), Message{})

	wantError(t, err, "to gone@example.org: 550")
	if got := server.receivedContent(); got != "" {
		t.Errorf("got the mail %q, want none", got)
	}
}

func TestAMailThatIsRefusedAfterItsTextCountsAsRejectedContent(t *testing.T) {
	server := &smtpRelay{}
	m := server.start(t)

	err := m.send(t.Context(), Message{Text: "spam"})

	if !isContentRejection(err) {
		t.Errorf("got the error %v, want a rejection of the content", err)
	}
}

// loginTests has the ways to log in as lb with the password s3cret, by what the server offers. SMTP sends the
// user and the password in Base64.
var loginTests = []struct{ mechanisms, wantCommands string }{
	{"", "AUTH PLAIN AGxiAHMzY3JldA==\n"},
	{"CRAM-MD5 LOGIN PLAIN", "AUTH PLAIN AGxiAHMzY3JldA==\n"},
	{"LOGIN XOAUTH2", "AUTH LOGIN\nbGI=\nczNjcmV0\n"},
}

func TestAMailerLogsInWithPlainUnlessOnlyLoginIsOffered(t *testing.T) {
	for _, tt := range loginTests {
		server := &smtpRelay{mechanisms: tt.mechanisms}
		m := server.start(t)
		m.User = "lb"
		m.Password = "s3cret"

		mustSend(t, m, Message{})

		wantContains(t, server.receivedCommands(), tt.wantCommands)
	}
}

func TestAPasswordIsNotSentToAnotherMachineWithoutTLS(t *testing.T) {
	for _, tt := range loginTests {
		// The mailer believes that it talks to another machine, but the session runs over a pipe.
		m := &Mail{Server: "mail.example.org:25", TLSMode: NoTLS, User: "lb", Password: "s3cret"}
		server := &smtpRelay{mechanisms: tt.mechanisms}
		clientEnd, serverEnd := net.Pipe()
		go server.serve(serverEnd)

		_, err := m.openSession(clientEnd, "lb1")
		clientEnd.Close()

		wantError(t, err, "unencrypted connection")
	}
}

func TestAPasswordFileIsReadForEachMail(t *testing.T) {
	server := &smtpRelay{}
	m := server.start(t)
	m.User = "lb"
	m.PasswordFile = credential.SecretFile{Path: filepath.Join(t.TempDir(), "password")}

	for _, password := range []string{"first", "second"} {
		checktest.Write(t, m.PasswordFile.Path, []byte(password+"\n"))

		mustSend(t, m, Message{})

		plainLogin := base64.StdEncoding.EncodeToString([]byte("\x00lb\x00" + password))
		wantContains(t, server.receivedCommands(), plainLogin)
	}
}

// startTLSRelay starts a relay with a self-signed certificate, and returns it with a mailer that uses the given mode.
func startTLSRelay(t *testing.T, mode TLSMode) (*smtpRelay, *Mail) {
	server := &smtpRelay{tlsConfig: &tls.Config{}}
	// ServeTLS also puts the certificate into the configuration, so it is needed for STARTTLS too.
	implicitAddr := checktest.ServeTLS(t, server.tlsConfig, func(c *tls.Conn) { server.serve(c) })

	m := mailerFor(implicitAddr)
	if mode == StartTLS {
		m = server.start(t)
	}
	m.TLSMode = mode
	return server, m
}

func TestMailIsSentOverTLS(t *testing.T) {
	for _, mode := range []TLSMode{ImplicitTLS, StartTLS} {
		t.Run(string(mode), func(t *testing.T) {
			server, m := startTLSRelay(t, mode)

			mustSend(t, m, Message{Text: "web1 down"})

			wantContains(t, server.receivedContent(), "web1 down")
		})
	}
}

func TestAnUnknownCertificateIsRefused(t *testing.T) {
	for _, mode := range []TLSMode{ImplicitTLS, StartTLS} {
		t.Run(string(mode), func(t *testing.T) {
			_, m := startTLSRelay(t, mode)
			m.TLS = tlsclient.NewClient(tlsclient.TLSSettings{ServerName: "127.0.0.1"})

			err := m.send(t.Context(), Message{})

			wantError(t, err, "x509")
			if mode == StartTLS {
				wantError(t, err, "set roots")
			}
		})
	}
}

func TestTheErrorForARelayWithoutTLSSaysWhatToWrite(t *testing.T) {
	server := &smtpRelay{}
	m := server.start(t)
	m.TLSMode = StartTLS

	err := m.send(t.Context(), Message{})

	wantError(t, err, `write tls = "none"`)
}

func TestAMailerGivesUpOnAnEndlessReply(t *testing.T) {
	continuedReply := "220-" + strings.Repeat("x", 10_000) + "\r\n"
	addr := checktest.Serve(t, checktest.Endless(continuedReply))

	err := mailerFor(addr).send(t.Context(), Message{})

	wantError(t, err, "EOF")
}

func TestAMailerGivesUpOnASilentServerWhenItsContextEnds(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	addr := checktest.Serve(t, func(c *net.TCPConn) {
		io.WriteString(c, "220 ready\r\n")
		// Once the first command begins to arrive, the mailer is about to wait for a reply.
		c.Read(make([]byte, 1))
		cancel()
		checktest.Hold(c)
	})

	err := mailerFor(addr).send(ctx, Message{})

	wantError(t, err, "timeout")
}
