package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"luavs/internal/testkit/servertest"
)

const reportingPolicy = `virtual_server "10.0.0.1:80" {
	check = check.ttl { ttl = "1m" },
	real_server "192.168.0.1:80" { name = "web1" },
}`

// openFolder returns a directory that every user can enter, with this program in it.
func openFolder(t *testing.T) (dir, program string) {
	t.Helper()
	dir = t.TempDir()
	if err := os.Chmod(filepath.Dir(dir), 0o755); err != nil {
		t.Fatal(err)
	}
	self, err := os.ReadFile("/proc/self/exe")
	if err != nil {
		t.Fatal(err)
	}
	program = filepath.Join(dir, "luavs")
	if err := os.WriteFile(program, self, 0o755); err != nil {
		t.Fatal(err)
	}
	return dir, program
}

// TestAGroupReadsTheStatusOrReportsAndDoesNothingElse has users in the groups daemon, which may read, and
// mail, which may report.
func TestAGroupReadsTheStatusOrReportsAndDoesNothingElse(t *testing.T) {
	servertest.AsRoot(t)
	dir, program := openFolder(t)
	policy, socket := filepath.Join(dir, "web.lua"), filepath.Join(dir, "luavs.sock")
	if err := os.WriteFile(policy, []byte(reportingPolicy), 0o600); err != nil {
		t.Fatal(err)
	}
	luavs := func(group uint32, args ...string) *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), program, args...)
		cmd.Env = append(os.Environ(), "LUAVS_TEST_MAIN=1")
		if group != 0 {
			cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: group}}
		}
		return cmd
	}
	var log strings.Builder
	daemon := luavs(0, "run", "--dataplane", "memory", "--listen", socket, "--status-group", "daemon", "--report-group", "mail", policy)
	daemon.Stderr = &log
	if err := daemon.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		daemon.Process.Signal(syscall.SIGTERM)
		if err := daemon.Wait(); err != nil {
			t.Errorf("%v\n%s", err, log.String())
		}
	}()
	servertest.Await(t, func() error { return luavs(0, "report", "--listen", socket, "web1", "pass").Run() })
	const nobody, daemonGroup, mail = 65534, 1, 8
	for _, tt := range []struct {
		command string
		groups  map[uint32]bool
	}{
		{"status", map[uint32]bool{daemonGroup: true}},
		{"status --metrics", map[uint32]bool{daemonGroup: true}},
		{"report web1 pass", map[uint32]bool{mail: true}},
		{"drain web1", nil},
		{"reload", nil},
		{"eval 1", nil},
	} {
		for _, group := range []uint32{nobody, daemonGroup, mail} {
			out, err := luavs(group, append(strings.Fields(tt.command), "--listen", socket)...).CombinedOutput()
			isAllowed := tt.groups[group]
			isDenied := err != nil && strings.Contains(string(out), "permission denied")
			if isAllowed && err != nil {
				t.Errorf("%s in group %d: got %v, want success\n%s", tt.command, group, err, out)
			}
			if !isAllowed && !isDenied {
				t.Errorf("%s in group %d: got the error %v, want permission denied\n%s", tt.command, group, err, out)
			}
		}
	}
}
