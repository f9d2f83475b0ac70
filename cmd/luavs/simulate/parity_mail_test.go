// A policy test sets the time zone of the process, which the goroutines of real servers read meanwhile.
//go:build !race

package simulate

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"mime/quotedprintable"
	"net"
	"net/mail"
	"net/textproto"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/checks/check"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/servertest"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/policy"
)

// receiveMail serves an SMTP session up to the end of its mail, which it returns as the fields of a call.
func receiveMail(conn net.Conn) map[string]string {
	c := textproto.NewConn(conn)
	c.PrintfLine("220 ready")
	var recipients []string
	for {
		command, err := c.ReadLine()
		if err != nil || command == "DATA" {
			break
		}
		if to, ok := strings.CutPrefix(command, "RCPT TO:"); ok {
			recipients = append(recipients, strings.Trim(to, "<>"))
		}
		c.PrintfLine("250 ok")
	}
	c.PrintfLine("354 go on")
	m, err := mail.ReadMessage(c.DotReader())
	if err != nil {
		return nil
	}
	text, _ := io.ReadAll(quotedprintable.NewReader(m.Body))
	c.PrintfLine("250 ok")

	// A mock leaves out the name of the host, so that a test has the same result on every machine.
	_, subject, _ := strings.Cut(m.Header.Get("Subject"), "] ")
	unsigned, _, _ := strings.Cut(string(text), "\n\nSent by ")
	return map[string]string{"to": strings.Join(recipients, ", "), "subject": subject, "text": unsigned}
}

func TestMockedMailAgreesWithTheRealOne(t *testing.T) {
	received := make(chan map[string]string, 1)
	for _, c := range []struct {
		server  string
		mock    check.Reach
		timeout time.Duration
		want    string
	}{
		{luatest.Listener(t, func(c net.Conn) { received <- receiveMail(c) }), check.Answers, time.Minute, "<nil>"},
		{luatest.Listener(t, func(c net.Conn) { io.Copy(io.Discard, c) }), check.Hangs, time.Second / 4, "deadline exceeded"},
		{servertest.Port(t).String(), check.Refuses, time.Minute, "connection refused"},
	} {
		d := newSite(t.Context(), t.TempDir())
		d.rules = []*rule{{pattern: call{name: "notify.mail"}, answer: func(call) check.Reply { return check.Reply{Reach: c.mock} }}}
		source := fmt.Appendf(nil, `notify.mail { to = { "Ops <a@example.org>", "b@example.org" }, server = %q }`, c.server)
		for name, world := range map[string]*host.Mocks{"real": nil, "mocked": d.mocks(nil)} {
			policy, err := policy.Load(t.Context(), "p.lua", source, policy.Options{Log: slog.New(slog.DiscardHandler), Mocks: world})
			if err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), c.timeout)
			err = policy.Notifiers()[0].Test(ctx)
			cancel()
			policy.Close(t.Context())
			if !strings.HasSuffix(fmt.Sprint(err), c.want) {
				t.Fatalf("the %s mail returned %v, want %s", name, err, c.want)
			}
		}
		if c.mock != check.Answers {
			continue
		}
		if diff := cmp.Diff(<-received, d.calls[0].fields); diff != "" {
			t.Errorf("mail (-real +mocked):\n%s", diff)
		}
	}
}

func TestAWarningThatAMockHasRefusedIsNotResolved(t *testing.T) {
	const web = `virtual_server "10.0.0.1:80" { check = check.tcp {}, real_server "192.168.0.1:80", real_server "192.168.0.2:80" } `
	for name, notifier := range map[string]string{
		"notify.mail": `notify.mail { to = "a@example.org" }`,
		"http.post":   `notify.slack { url = "http://chat/" }`,
	} {
		runStory(t, web+notifier, fmt.Sprintf(`local last
			t:answer(%q, {}, function(c) last = c.text or c.body return "refuses" end)
			t:load "p.lua"
			t:server("192.168.0.1"):refuses() t:wait "30s"
			t:server("192.168.0.1"):recovers() t:wait "2m"
			assert(not last:find "Resolved", last)`, name))
	}
}
