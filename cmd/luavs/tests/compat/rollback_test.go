package compat

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"luavs/engine/model"
	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/servertest"
)

const pairServers = `virtual_server "10.0.0.1:80" {
  real_server "127.0.0.1:80" { name = "maintained" },
  real_server "127.0.0.2:80" { name = "drained" },
  real_server "127.0.0.3:80" { name = "weighted" },
}
`

// A rollback is one director of a pair on its way to an earlier release.
type rollback struct {
	*runningDaemon
	policies, state string // directories
	earlier         string // the program
}

// newRollback starts the present release with peers, and gives it one command of each kind that the guide says is
// preserved.
func newRollback(t *testing.T, earlier string) *rollback {
	r := &rollback{policies: t.TempDir(), state: t.TempDir(), earlier: earlier}
	secret := filepath.Join(t.TempDir(), "pair.secret")
	if err := os.WriteFile(secret, []byte(strings.Repeat("s3cret", 8)), 0o600); err != nil {
		t.Fatal(err)
	}
	share := fmt.Sprintf(`share { peers = { "%v", "127.0.0.9:%d" }, secret_file = %q }`, servertest.Port(t), servertest.Port(t).Port(), secret)
	write(t, r.policy(), pairServers+share)
	r.runningDaemon = start(t, r.policies, r.state)
	r.until(`"peers"`)
	r.run("maintenance", "--why", "new disk", "maintained")
	r.run("drain", "--why", "new kernel", "drained")
	r.run("weight", "weighted", "9")
	r.run("add", "--service", "10.0.0.1:80", "--name", "added", "127.0.0.4:80")
	return r
}

func (r *rollback) policy() string { return filepath.Join(r.policies, "site.lua") }

// follow runs a step of the upgrade guide on this director.
func (r *rollback) follow(step string) (output []byte, err error) {
	here := strings.NewReplacer(
		"/root/earlier/usr/bin/luavs", r.earlier,
		"/etc/luavs", r.policies,
		"luavs reload", luavs+" reload --listen "+r.socket,
	)
	return exec.Command("sh", "-ec", here.Replace(doctest.Snippet(r.t, "how-to/upgrade.md", step))).CombinedOutput()
}

// prepare removes share, and follows the steps before the installation.
func (r *rollback) prepare() {
	r.t.Helper()
	write(r.t, r.policy(), pairServers)
	for _, step := range []string{"rollback-check", "rollback-reload"} {
		if output, err := r.follow(step); err != nil {
			r.t.Fatalf("%s: %v\n%s", step, err, output)
		}
	}
}

// restartAs replaces the daemon as a package does, and expects that the commands are still in effect.
func (r *rollback) restartAs(program string) {
	r.t.Helper()
	r.stop()
	r.runningDaemon = startProgram(r.t, program, r.policies, r.state)
	r.until(`"name": "added"`)
	want := map[string]struct {
		state  model.State
		weight int // zero: any
	}{
		"127.0.0.1:80": {model.StateMaintenance, 0},
		"127.0.0.2:80": {model.StateDraining, 0},
		"127.0.0.3:80": {model.StateUp, 9},
		"127.0.0.4:80": {model.StateUp, 1},
	}
	servers := r.servers()
	for addr, w := range want {
		got := servers[addr]
		hasWeight := w.weight == 0 || got.Weight == w.weight
		if got.State != w.state || !hasWeight {
			r.t.Errorf("%s is %+v, want %+v", addr, got, w)
		}
	}
}

// This is what an earlier release depends on: neither the file nor the saved version has what it would reject.
func TestTheStepsOfARollbackReplaceTheLastGoodVersion(t *testing.T) {
	r := newRollback(t, luavs)
	r.prepare()
	r.stop()
	write(t, r.policy(), "not Lua")
	r.restartAs(luavs)
	if status := r.run("status", "--json"); strings.Contains(status, `"peers"`) {
		t.Errorf("the last good version still has peers:\n%s", status)
	}
}

func TestExtendedRollbackToARealRelease(t *testing.T) {
	servertest.Extended(t)
	earlier := buildLastRelease(t)
	r := newRollback(t, earlier)
	r.prepare()
	r.restartAs(earlier)

	// Each release starts from the last good version that the other has saved.
	r.stop()
	write(t, r.policy(), "not Lua")
	r.restartAs(earlier)
	r.restartAs(luavs)
}

// buildLastRelease returns the program of the last release, from the history of the repository.
func buildLastRelease(t *testing.T) string {
	dir := t.TempDir()
	archive, program := filepath.Join(dir, "source.tar"), filepath.Join(dir, "luavs")
	for _, cmd := range []*exec.Cmd{
		exec.Command("git", "-C", root, "archive", "--output", archive, lastRelease),
		exec.Command("tar", "-C", dir, "-xf", archive),
		goCommand("build", "-C", dir, "-o", program, "./cmd/luavs"),
	} {
		cmd.Stderr = os.Stderr
		if err := cmd.Run(); err != nil {
			t.Fatalf("%v: %v; this test needs a clone with the history of %s", cmd, err, lastRelease)
		}
	}
	return program
}
