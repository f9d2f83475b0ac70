//go:build !race

package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/hosttest"
	"luavs/internal/testkit/servertest"
)

const securityScripts = "testdata/security"

// TestExtendedSecurityPromisesUnderSystemd tries what docs/reference/permissions.md promises on a daemon under the
// shipped unit, whose user, capabilities and view of the files differ from those of a daemon in other tests. It limits
// the daemon's memory, which the race detector would multiply.
func TestExtendedSecurityPromisesUnderSystemd(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "systemd", "curl", "openssl", "jq")
	servertest.AsRoot(t)
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	userConf := filepath.Join(t.TempDir(), "user.conf")
	if err := os.WriteFile(userConf, []byte(doctest.Snippet(t, "reference/permissions.md", "program-user")), 0o600); err != nil {
		t.Fatal(err)
	}
	files := map[string]string{"luavs": self, "luavs.service": hosttest.UnitFile, "user.conf": userConf}
	for _, name := range []string{"host.sh", "promises.sh", "server.sh", "policy.lua"} {
		files[name] = filepath.Join(securityScripts, name)
	}
	out := hosttest.UnderSystemd(t, "set +x; . ./host.sh; . ./promises.sh", files)
	for _, subject := range securitySubjects(t) {
		if !strings.Contains(out, "kept: "+subject+"\n") {
			t.Errorf("not kept: %s", subject)
		}
	}
	if t.Failed() || strings.Contains(out, "broken: ") {
		t.Error(out)
	}
}

// TestEachPartyOfTheSecurityModelIsTried makes a new row of the table fail until promises.sh has it.
func TestEachPartyOfTheSecurityModelIsTried(t *testing.T) {
	script, err := os.ReadFile(filepath.Join(securityScripts, "promises.sh"))
	if err != nil {
		t.Fatal(err)
	}
	for _, subject := range securitySubjects(t) {
		if !strings.Contains(string(script), "\ntry '"+subject+"' ") {
			t.Errorf("%s/promises.sh lacks: try '%s' FUNCTION", securityScripts, subject)
		}
	}
}

// securitySubjects returns the first column of the table "Who can do what", without markup.
func securitySubjects(t *testing.T) (subjects []string) {
	t.Helper()
	_, table, _ := strings.Cut(doctest.Page(t, "reference/permissions.md"), "| Party | Can | Cannot |\n|---|---|---|\n")
	table, _, _ = strings.Cut(table, "\n\n")
	markup := regexp.MustCompile("[`'\\[]|\\]\\([^)]*\\)")
	for row := range strings.Lines(table) {
		party, _, _ := strings.Cut(strings.TrimPrefix(row, "| "), " | ")
		subjects = append(subjects, markup.ReplaceAllString(party, ""))
	}
	if len(subjects) == 0 {
		t.Fatal("security.md has no table of parties")
	}
	return subjects
}
