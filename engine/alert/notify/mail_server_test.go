package notify

import (
	"crypto/tls"
	"net"
	"net/netip"
	"net/textproto"
	"strings"
	"sync"
	"testing"

	"luavs/checks/tlsclient"
	"luavs/internal/testkit/checktest"
)

// A smtpRelay is a fake mail server that records what it gets. It refuses the recipient gone@ and defers the recipient
// busy@, and it rejects a mail with the word "spam".
type smtpRelay struct {
	// mechanisms lists the methods of authentication that the relay offers. It accepts any password.
	mechanisms string

	// tlsConfig is used after STARTTLS. If it is nil, the relay refuses that command.
	tlsConfig *tls.Config

	// mu guards the fields below. It is held while a client is connected, so readers wait for the end of the session.
	mu sync.Mutex

	// commands has the lines that clients have sent, except for the content of mails.
	commands string

	// content is the last mail, with its header.
	content string
}

// serve handles one session. It ignores errors, because a broken connection ends the session at the next read.
func (r *smtpRelay) serve(conn net.Conn) {
	r.mu.Lock()
	defer r.mu.Unlock()

	c := textproto.NewConn(conn)
	c.PrintfLine("220 ready")
	for {
		command := r.readLine(c)
		switch {
		case command == "":
			return
		case command == "STARTTLS" && r.tlsConfig != nil:
			c.PrintfLine("220 go on")
			c = textproto.NewConn(tls.Server(conn, r.tlsConfig))
		default:
			reply := r.handle(c, command)
			c.PrintfLine("%s", reply)
		}
	}
}

// handle reads whatever follows a command, and returns the final reply.
func (r *smtpRelay) handle(c *textproto.Conn, command string) (reply string) {
	switch {
	case strings.HasPrefix(command, "EHLO"):
		return "250-relay\r\n250 AUTH " + r.mechanisms
	case command == "STARTTLS", strings.Contains(command, "gone@"):
		return "550 no"
	case strings.Contains(command, "busy@"):
		return "450 later"
	case strings.HasPrefix(command, "AUTH PLAIN"):
		return "235 ok"
	case command == "AUTH LOGIN":
		// The prompts are "Username:" and "Password:" in Base64.
		c.PrintfLine("334 VXNlcm5hbWU6")
		r.readLine(c)
		c.PrintfLine("334 UGFzc3dvcmQ6")
		r.readLine(c)
		return "235 ok"
	case command == "DATA":
		c.PrintfLine("354 go on")
		content, _ := c.ReadDotBytes()
		r.content = string(content)
		if strings.Contains(r.content, "spam") {
			return "554 not wanted"
		}
	}
	// For QUIT this is the wrong reply, which shows that an accepted mail counts as sent whatever follows.
	return "250 ok"
}

// readLine reads and records one line. It returns an empty string once the client has gone.
func (r *smtpRelay) readLine(c *textproto.Conn) string {
	line, _ := c.ReadLine()
	r.commands += line + "\n"
	return line
}

// start lets the relay listen on the loopback interface, and returns a mailer for it.
func (r *smtpRelay) start(t *testing.T) *Mail {
	addr := checktest.Serve(t, func(c *net.TCPConn) { r.serve(c) })
	return mailerFor(addr)
}

// receivedCommands waits for the end of the current session, and returns the commands so far.
func (r *smtpRelay) receivedCommands() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.commands
}

// receivedContent waits for the end of the current session, and returns the last mail.
func (r *smtpRelay) receivedContent() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.content
}

// mailerFor returns a mailer that sends to ops@example.org without TLS. If a test turns TLS on, the mailer accepts any
// certificate.
func mailerFor(server netip.AddrPort) *Mail {
	return &Mail{
		Server:  server.String(),
		To:      []string{"ops@example.org"},
		TLSMode: NoTLS,
		TLS:     tlsclient.NewClient(tlsclient.TLSSettings{InsecureSkipVerify: true}),
	}
}
