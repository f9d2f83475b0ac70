package e2e

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"net/textproto"
	"path/filepath"
	"strings"
	"testing"

	"luavs/cmd/luavs/cli"
	"luavs/internal/testkit/checktest"
)

// submission is a mail server that wants TLS and the login lb with s3cret, and does not know gone@.
func submission(config *tls.Config, got chan<- []byte) func(*net.TCPConn) {
	return func(raw *net.TCPConn) {
		c, secure, known := textproto.NewConn(raw), false, false
		for reply := "220 ready"; reply == "" || c.PrintfLine("%s", reply) == nil; {
			line, err := c.ReadLine()
			reply = "250 ok"
			switch {
			case err != nil, line == "QUIT":
				return
			case strings.HasPrefix(line, "EHLO"):
			case line == "STARTTLS":
				c.PrintfLine("220 go on")
				c, secure, reply = textproto.NewConn(tls.Server(raw, config)), true, ""
			case secure && line == "AUTH PLAIN AGxiAHMzY3JldA==":
				known, reply = true, "235 ok"
			case !known || strings.Contains(line, "gone@"):
				reply = "550 no"
			case line == "DATA":
				c.PrintfLine("354 go on")
				text, _ := c.ReadDotBytes()
				got <- text
			}
		}
	}
}

func TestNotifiersReallySend(t *testing.T) {
	mails, posts := make(chan []byte, 9), make(chan string, 9)
	chat := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); r.URL.Path == "/hook" {
			posts <- string(body)
		} else {
			http.NotFound(w, r)
		}
	}))
	defer chat.Close()
	policy := writeTemp(t, reportedShop+fmt.Sprintf(`
notify.mail { to = { "gone@example.org", "ops@example.org" }, server = "%v", tls = "starttls", verify = false, user = "lb", password = "s3cret", gather = "1s" }
notify.webhook { url = "%s/hook", verify = false }
notify.webhook { url = "%[2]s/hook", body = function() return false end }
notify.slack { url = "%[2]s/s3cret", verify = false }
notify.slack { url = "%[2]s/s3cret" }`, checktest.Serve(t, submission(chat.TLS, mails)), chat.URL))
	var out bytes.Buffer
	code := run([]string{"notify", "--test", "--listen", filepath.Join(t.TempDir(), "none"), policy}, &out, &out)
	if text := out.String(); code != cli.ExitFailed || strings.Count(text, ": sent") != 1 || !strings.Contains(text, "status 404") ||
		!strings.Contains(text, "delivered to some recipients, but not to gone@example.org: 550") || !strings.Contains(text, ": skipped") ||
		!strings.Contains(text, "x509") || strings.Contains(text, "s3cret") || !strings.Contains(<-posts, `"kind":"test"`) {
		t.Fatalf("exit code %d: %s", code, text)
	}
	<-mails

	daemon, _, log := startProxy(t, policy, 3)
	reportHealth(t, daemon, "fail", "überlastet\r\nBcc: other@example.org", "web1")
	until(t, func() bool { return len(mails) > 0 }, log)
	m, err := mail.ReadMessage(bytes.NewReader(<-mails))
	if err != nil {
		t.Fatal(err)
	}
	subject, _ := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
	body, _ := io.ReadAll(quotedprintable.NewReader(m.Body))
	if !strings.Contains(subject, "web1 in shop down") || !strings.Contains(subject, "überlastet") || m.Header["Bcc"] != nil || !bytes.Contains(body, []byte("refused gone@")) {
		t.Errorf("%v\n%s", m.Header, body)
	}
}

func TestATestEndsTheProblemOfANotifier(t *testing.T) {
	chat := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if !bytes.Contains(body, []byte(`"kind":"test"`)) { // so nothing else can end the problem
			w.WriteHeader(http.StatusBadRequest)
		}
	}))
	defer chat.Close()
	policy := writeTemp(t, reportedShop+fmt.Sprintf(`on("start", notify.webhook { url = "%s", gather = "1s" })`, chat.URL))
	daemon, process, log := startProxy(t, policy, 3)
	awaitFailures := func(want int) {
		until(t, func() bool {
			status, err := daemon.Status(t.Context())
			return err == nil && len(status.Policies[0].Failures) == want
		}, log)
	}
	awaitFailures(1)

	var out bytes.Buffer
	if code := run([]string{"notify", "--test", "--listen", adminSocketOf(process), policy}, &out, &out); code != 0 {
		t.Fatalf("exit code %d: %s", code, &out)
	}
	awaitFailures(0)
}
