package cli_test

import (
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

// A shell exits at SIGTERM, which ends the run of a program, while its child still has time to clean up.
func TestTheChildOfAStoppedProgramDoesNotOutliveLuaVS(t *testing.T) {
	dir := t.TempDir()
	pidFile := filepath.Join(dir, "pid")
	shell := fmt.Sprintf(`trap "" TERM; sleep 1000 & trap - TERM; echo $! >%[1]s.new; mv %[1]s.new %[1]s; wait`, pidFile)
	script := filepath.Join(dir, "script.lua")
	checktest.Write(t, script, fmt.Appendf(nil, `exec.shell(%q, { timeout = "1h" })`, shell))
	self, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	luavs := exec.Command("luavs", "exec", "--dataplane", "memory", "--allow-exec", "--exec-user", self.Username, script)
	luavs.Stderr = t.Output()
	if err := luavs.Start(); err != nil {
		t.Fatal(err)
	}
	var child int
	servertest.Await(t, func() (err error) {
		text, _ := os.ReadFile(pidFile) // A missing file is no number.
		child, err = strconv.Atoi(strings.TrimSpace(string(text)))
		return err
	})

	luavs.Process.Signal(syscall.SIGTERM)
	luavs.Wait()

	t.Cleanup(func() {
		if t.Failed() {
			syscall.Kill(child, syscall.SIGKILL)
		}
	})
	servertest.Await(t, func() error {
		// A process that has exited has no command line, even if nobody has reaped it.
		command, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", child))
		return servertest.Want(len(command) == 0, "the child %d still runs", child)
	})
}
