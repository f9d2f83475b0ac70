package e2e

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/servertest"
)

func TestExamplesOfTheAPIPage(t *testing.T) {
	servertest.Installed(t, "bash", "curl", "jq")
	snippet := func(marker string) string { return doctest.Snippet(t, "reference/api.md", marker) }
	dir, authority := t.TempDir(), checktest.NewAuthority(t)
	roots := filepath.Join(dir, "ca.crt")
	checktest.Write(t, roots, authority.Certificate())
	template := checktest.CertificateFor("127.0.0.1", time.Now().Add(-time.Hour), time.Now().Add(time.Hour))
	pair := authority.Issue(t, dir, "api", template, false)
	api := servertest.Port(t).String()
	_, process, _ := startProxy(t, writeTemp(t, snippet("policy")), 2, "--dataplane", "memory",
		"--api", api, "--api-certificate", pair+".crt", "--api-key", pair+".key")
	socket := adminSocketOf(process)

	runShellExamples(t, "", strings.ReplaceAll(snippet("socket"), "/run/luavs/luavs.sock", socket))

	secret := runBash(t, strings.TrimSpace(snippet("key"))+" --listen "+socket)
	variables := "LUAVS_API=https://" + api + " LUAVS_ROOTS=" + roots + " LUAVS_KEY=" + secret
	runShellExamples(t, variables+snippet("function"), snippet("network"))
}

// runShellExamples runs each sh block of a text after a prelude, and expects the text block that follows it as its output.
func runShellExamples(t *testing.T, prelude, text string) {
	t.Helper()
	commands, outputs := doctest.Blocks(text, "sh"), doctest.Blocks(text, "text")
	if len(commands) == 0 || len(commands) != len(outputs) {
		t.Fatalf("there are %d examples and %d outputs", len(commands), len(outputs))
	}
	for i, command := range commands {
		if got := runBash(t, prelude+command); got != outputs[i] {
			t.Errorf("%sgot:\n%swant:\n%s", command, got, outputs[i])
		}
	}
}

func runBash(t *testing.T, script string) string {
	t.Helper()
	shell := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c", script)
	shell.Env = append(shell.Environ(), "no_proxy=*") // curl must connect to the daemon itself
	out, err := shell.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}
