package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/servertest"
)

const setupsPage = "how-to/common-setups.md"

// The notifiers of one file report the servers of the others, which are all down here. A message names at most
// three virtual servers, so there are no more.
func TestSetupWithSharedAlerts(t *testing.T) {
	t.Parallel()
	var posts, log servertest.LogText
	chat := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { io.Copy(&posts, r.Body) }))
	defer chat.Close()
	mails := make(chan []byte, 9)
	mailServer := checktest.Serve(t, submission(chat.TLS, mails))
	const quickly = `verify = false, gather = "1s", pause = "1s",`
	local := strings.NewReplacer(
		"https://hooks.slack.com", chat.URL,
		"notify.slack {", "notify.slack { "+quickly,
		"notify.mail {", fmt.Sprintf(`notify.mail { %s server = "%v", tls = "starttls", user = "lb", password = "s3cret",`, quickly, mailServer))
	server := regexp.MustCompile(`192\.168\.0\.\d:\d+`)
	closedPort := func(string) string { return servertest.Port(t).String() }
	dir := t.TempDir()
	for _, name := range []string{"sticky", "dns", "alerts"} {
		text := server.ReplaceAllStringFunc(local.Replace(doctest.Snippet(t, setupsPage, name)), closedPort)
		checktest.Write(t, filepath.Join(dir, name+".lua"), []byte(text))
	}

	daemon := exec.Command(os.Args[0], "run", "--dataplane", "memory", "--state", "none", "--listen", filepath.Join(t.TempDir(), "d.sock"), dir)
	daemon.Env = append(os.Environ(), "LUAVS_TEST_MAIN=1")
	daemon.Stderr = &log
	if err := daemon.Start(); err != nil {
		t.Fatal(err)
	}
	defer daemon.Wait()
	defer daemon.Process.Kill()
	servertest.Await(t, func() error {
		text := posts.String()
		coversBoth := strings.Contains(text, "10.0.0.1:80") && strings.Contains(text, "dns-udp")
		return servertest.Want(coversBoth && len(mails) > 0, "%d mails, and the posts %s\n%s", len(mails), text, log.String())
	})
}
