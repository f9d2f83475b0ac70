package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"luavs/internal/testkit/servertest"
)

// The update sends SIGHUP to the roll and to itself, as a logout might.
func TestARollUnderNohupSurvivesALogout(t *testing.T) {
	notify, socket := filepath.Join(t.TempDir(), "notify.sock"), filepath.Join(t.TempDir(), "d.sock")
	policy := policyFile(t, `virtual_server "10.0.0.1:80" { name = "web", real_server "192.168.0.1:80", real_server "192.168.0.2:80" }`)
	m := newManager(t, notify)
	m.start(notify, "--listen", socket, policy)
	m.Receive("READY=1")
	run := func(args ...string) (string, error) {
		cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
		cmd.Env = append(os.Environ(), "LUAVS_TEST_MAIN=1")
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	servertest.Await(t, func() error {
		out, _ := run(os.Args[0], "status", "--listen", socket)
		return servertest.Want(strings.Contains(out, "in rotation: 192"), "the status is %s", out)
	})
	roll := []string{os.Args[0], "roll", "--listen", socket, "--unchecked", "web", "--", "sh", "-c"}

	out, err := run(slices.Concat([]string{"nohup"}, roll, []string{"kill -HUP $PPID $$"})...)
	if err != nil {
		t.Errorf("with nohup: %v\n%s", err, out)
	}

	// The tests themselves may run under nohup.
	out, err = run(slices.Concat([]string{"env", "--default-signal=HUP"}, roll, []string{"kill -HUP $PPID; exec sleep 1000"})...)
	if err == nil || !strings.Contains(out, "the roll has stopped") {
		t.Errorf("without nohup: %v\n%s", err, out)
	}
}
