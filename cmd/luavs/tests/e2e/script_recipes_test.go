package e2e

import (
	"bufio"
	"bytes"
	"net/http"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/servertest"
)

// reportedSite has one server, whose health a test sets with luavs report.
const reportedSite = `virtual_server "10.0.0.1:80" {
  name = "web", check = check.ttl { ttl = "1h", initial = "up" },
  real_server "192.168.0.1:80" { name = "web1" },
}
`

func TestTheRecipeForWritingAFile(t *testing.T) {
	self, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	local := strings.NewReplacer("/run/luavs", dir, "os.date()", `"$HOME; text"`)
	policy := reportedSite + local.Replace(doctest.Snippet(t, "reference/modules.md", "write-file"))
	_, process, _ := startProxy(t, writeTemp(t, policy), 1, "--dataplane", "memory", "--allow-exec", "--exec-user", self.Username)

	runBash(t, "luavs jobs --run heartbeat --listen "+adminSocketOf(process))

	text, err := os.ReadFile(filepath.Join(dir, "alive"))
	if string(text) != "$HOME; text" {
		t.Errorf("the file contains %q (%v)", text, err)
	}
}

func TestTheRecipeForAnOuterBalancersHealthCheck(t *testing.T) {
	_, process, _ := startProxy(t, writeTemp(t, reportedSite), 1, "--dataplane", "memory")
	luavs := "luavs --listen " + adminSocketOf(process)
	script := strings.Replace(doctest.Snippet(t, "how-to/monitor.md", "outer-check"), "luavs", luavs, 1)
	awaitStatus := func(want int) {
		t.Helper()
		servertest.Await(t, func() error {
			got, err := statusFromScript(t, script)
			return servertest.Want(got == want, "the status is %d (%v), want %d", got, err, want)
		})
	}

	runBash(t, luavs+" report web1 pass")
	awaitStatus(http.StatusOK)

	runBash(t, luavs+" report web1 fail")
	awaitStatus(http.StatusServiceUnavailable)

	runBash(t, luavs+" report web1 pass")
	awaitStatus(http.StatusOK)

	process.Process.Kill()
	awaitStatus(http.StatusServiceUnavailable)
}

// statusFromScript passes an HTTP request to a script, as socat does, and returns the status of its response.
func statusFromScript(t *testing.T, script string) (int, error) {
	shell := exec.CommandContext(t.Context(), "sh", "-c", script)
	shell.Stdin = strings.NewReader("GET / HTTP/1.1\r\nHost: lb1\r\n\r\n")
	out, err := shell.Output()
	if err != nil {
		return 0, err
	}
	response, err := http.ReadResponse(bufio.NewReader(bytes.NewReader(out)), nil)
	if err != nil {
		return 0, err
	}
	return response.StatusCode, response.Body.Close()
}
