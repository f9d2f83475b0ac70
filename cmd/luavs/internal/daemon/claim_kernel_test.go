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

	"luavs/engine"
)

// TestKernelClaimOfAnotherUser checks that only a process that may change IPVS can prevent the start
// of a daemon by holding its claim.
func TestKernelClaimOfAnotherUser(t *testing.T) {
	for _, tt := range []struct {
		name         string
		capabilities []uintptr
		refused      bool
	}{
		{name: "a process without capabilities"},
		{name: "a process with another capability", capabilities: []uintptr{unix.CAP_NET_RAW}},
		{name: "a process that may change IPVS", capabilities: []uintptr{unix.CAP_NET_ADMIN}, refused: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			marks := engine.Marks{First: 1, Last: 2}
			pid := claimAs(t, marks, 65534, tt.capabilities)
			var log bytes.Buffer
			c, err := claimKernel(marks, slog.New(slog.NewTextHandler(&log, nil)))
			if err == nil {
				c.release()
			}
			if isRefused := err != nil; isRefused != tt.refused {
				t.Fatalf("got the error %v, want refused = %v", err, tt.refused)
			}
			got, want := log.String(), "uid=65534"
			if tt.refused {
				got, want = err.Error(), fmt.Sprintf("another luavs (pid %d) manages", pid)
			}
			if !strings.Contains(got, want) {
				t.Errorf("got %q, want %q in it", got, want)
			}
		})
	}
}

// claimAs starts a process of a user that holds a claim until the test ends, and returns its process
// ID.
func claimAs(t *testing.T, marks engine.Marks, uid uint32, capabilities []uintptr) int {
	t.Helper()
	cmd := exec.Command("/proc/self/exe")
	cmd.Env = append(os.Environ(), claimVariable+"="+marks.String())
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uid, Gid: uid},
		AmbientCaps: capabilities}
	cmd.Stderr = t.Output()
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		in.Close()
		cmd.Wait()
	})
	if line, err := bufio.NewReader(out).ReadString('\n'); line != "claimed\n" {
		t.Fatalf("it says %q, %v", line, err)
	}
	return cmd.Process.Pid
}
