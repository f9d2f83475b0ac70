package e2e

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/hosttest"
	"luavs/internal/testkit/servertest"
)

// execWithProgramUser runs a script with the rights that the unit and "A user for programs" in
// docs/reference/permissions.md give LuaVS. LuaVS runs as the user daemon, and its programs as the given user.
func execWithProgramUser(t *testing.T, program, user, script string) ([]byte, error) {
	t.Helper()
	added := regexp.MustCompile(`(?m)^AmbientCapabilities=(.*)\nCapabilityBoundingSet=(.*)$`).FindStringSubmatch(doctest.Snippet(t, "reference/permissions.md", "program-user"))
	if added == nil || added[1] != added[2] {
		t.Fatalf("the page adds %q", added)
	}
	rights := "-all"
	for name := range strings.FieldsSeq(hosttest.Unit(t, "Service")["AmbientCapabilities"] + " " + added[1]) {
		rights += ",+" + strings.ToLower(strings.TrimPrefix(name, "CAP_"))
	}
	cmd := exec.CommandContext(t.Context(), "setpriv", "--reuid=1", "--regid=1", "--clear-groups", "--no-new-privs",
		"--inh-caps="+rights, "--ambient-caps="+rights, "--bounding-set="+rights,
		program, "exec", "--dataplane", "memory", "--allow-exec", "--exec-user", user, "-e", script)
	cmd.Env = append(os.Environ(), "LUAVS_TEST_MAIN=1")
	return cmd.CombinedOutput()
}

func TestProgramsOfTheirOwnUserCannotReadWhatLuaVSCan(t *testing.T) {
	servertest.AsRoot(t)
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
		out, err := execWithProgramUser(t, program, user, `print((try(exec.shell("id -un; cat `+secret+` 2>/dev/null")).stdout))`)
		if err != nil || strings.TrimSuffix(string(out), "\n") != want {
			t.Errorf("as %s: %v\n%s", user, err, out)
		}
	}
}

// Without CAP_KILL, LuaVS could not signal another user's process, and would wait for it.
func TestProgramsOfTheirOwnUserStopAtTheirTimeout(t *testing.T) {
	servertest.AsRoot(t)
	dir, program := openFolder(t)
	trace := filepath.Join(dir, "trace")
	if err := errors.Join(os.WriteFile(trace, nil, 0o600), os.Chmod(trace, 0o666)); err != nil {
		t.Fatal(err)
	}
	out, err := execWithProgramUser(t, program, "nobody", `print(exec.shell("sleep 60; echo finished >`+trace+`", { timeout = "1s" }))`)
	if err != nil || !strings.Contains(string(out), "timeout") {
		t.Errorf("%v\n%s", err, out)
	}
	if text, err := os.ReadFile(trace); err != nil || len(text) > 0 {
		t.Errorf("the program wrote %q after its timeout: %v", text, err)
	}
}
