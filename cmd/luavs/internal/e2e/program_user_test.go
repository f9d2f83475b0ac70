package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"luavs/checks/servertest"
	"luavs/cmd/luavs/internal/hosttest"
	"luavs/docs"
)

// TestProgramsOfTheirOwnUserCannotReadWhatLuaVSCan runs LuaVS with the rights that the unit and "A user for
// programs" in docs/reference/permissions.md give it: as the user daemon, and programs as nobody.
func TestProgramsOfTheirOwnUserCannotReadWhatLuaVSCan(t *testing.T) {
	servertest.AsRoot(t)
	added := regexp.MustCompile(`(?m)^AmbientCapabilities=(.*)\nCapabilityBoundingSet=(.*)$`).FindStringSubmatch(docs.Snippet(t, "reference/permissions.md", "program-user"))
	if added == nil || added[1] != added[2] {
		t.Fatalf("the page adds %q", added)
	}
	rights := "-all"
	for name := range strings.FieldsSeq(hosttest.Unit(t, "Service")["AmbientCapabilities"] + " " + added[1]) {
		rights += ",+" + strings.ToLower(strings.TrimPrefix(name, "CAP_"))
	}
	dir, program := openFolder(t)
	secret := filepath.Join(dir, "state.db")
	if err := os.WriteFile(secret, []byte("secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	const daemon = 1
	if err := os.Chown(secret, daemon, daemon); err != nil {
		t.Fatal(err)
	}
	for user, want := range map[string]string{"daemon": "daemon\nsecret", "nobody": "nobody\n"} {
		cmd := exec.CommandContext(t.Context(), "setpriv", "--reuid=1", "--regid=1", "--clear-groups", "--no-new-privs",
			"--inh-caps="+rights, "--ambient-caps="+rights, "--bounding-set="+rights,
			program, "exec", "--dataplane", "memory", "--allow-exec", "--exec-user", user,
			"-e", `print((try(exec.shell("id -un; cat `+secret+` 2>/dev/null")).stdout))`)
		cmd.Env = append(os.Environ(), "LUAVS_TEST_MAIN=1")
		if out, err := cmd.CombinedOutput(); err != nil || strings.TrimSuffix(string(out), "\n") != want {
			t.Errorf("as %s: %v\n%s", user, err, out)
		}
	}
}
