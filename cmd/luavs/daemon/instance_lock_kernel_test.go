//go:build kernel

package daemon

import (
	"bufio"
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"luavs/engine/health/datapath"
)

// A lock is an abstract socket, which any user can bind. If every holder counted, any user could keep the daemon from
// starting.
func TestKernelOnlyAProcessThatMayChangeIPVSCanBlockTheInstanceLock(t *testing.T) {
	const nobody = 65534
	marks := datapath.FWMarkRange{First: 1, Last: 2}

	for name, capabilities := range map[string][]uintptr{
		"a holder without capabilities":    nil,
		"a holder with another capability": {unix.CAP_NET_RAW},
	} {
		t.Run(name, func(t *testing.T) {
			startLockHolder(t, marks, nobody, capabilities)
			var log bytes.Buffer

			release, err := lock(Config{Dataplane: Kernel, PathMarks: marks}, slog.New(slog.NewTextHandler(&log, nil)))

			must(t, err)
			release()
			if want := fmt.Sprint("uid=", nobody); !strings.Contains(log.String(), want) {
				t.Errorf("got the log %q, want %q in it", &log, want)
			}
		})
	}

	t.Run("a holder that may change IPVS", func(t *testing.T) {
		pid := startLockHolder(t, marks, nobody, []uintptr{unix.CAP_NET_ADMIN})

		expectLockRefused(t, marks, fmt.Sprintf("another luavs (pid %d) manages", pid))
	})
}

// startLockHolder starts a process of a user that holds a lock until the test ends, and returns its process ID. The
// process is the test binary; see TestMain.
func startLockHolder(t *testing.T, marks datapath.FWMarkRange, uid uint32, capabilities []uintptr) int {
	t.Helper()
	cmd := exec.Command("/proc/self/exe")
	cmd.Env = append(os.Environ(), lockVariable+"="+marks.String())
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Credential:  &syscall.Credential{Uid: uid, Gid: uid},
		AmbientCaps: capabilities,
	}
	cmd.Stderr = t.Output()
	stdin, err := cmd.StdinPipe()
	must(t, err)
	stdout, err := cmd.StdoutPipe()
	must(t, err)

	must(t, cmd.Start())
	t.Cleanup(func() {
		stdin.Close()
		cmd.Wait()
	})

	line, err := bufio.NewReader(stdout).ReadString('\n')
	if line != "locked\n" {
		t.Fatalf("the holder printed %q (error: %v), want \"locked\"", line, err)
	}
	return cmd.Process.Pid
}
