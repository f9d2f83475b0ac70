package e2e

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"luavs/internal/testkit/servertest"
)

// fullPipe returns the ends of a full pipe.
func fullPipe(t *testing.T) (r, w *os.File) {
	t.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Close(); w.Close() })
	raw, err := w.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	raw.Control(func(fd uintptr) {
		if _, err := unix.FcntlInt(fd, unix.F_SETPIPE_SZ, 4096); err != nil {
			t.Error(err)
		}
		for err == nil {
			_, err = unix.Write(int(fd), make([]byte, 4096))
		}
		if err != unix.EAGAIN {
			t.Errorf("filling a pipe: %v", err)
		}
	})
	return r, w
}

// TestDaemonWithABlockedLog has a server that goes up and down all the time, which the daemon logs.
func TestDaemonWithABlockedLog(t *testing.T) {
	for name, read := range map[string]bool{"read at last": true, "never read": false} {
		t.Run(name, func(t *testing.T) {
			addr := filepath.Join(t.TempDir(), "notify.sock")
			m := newManager(t, addr)
			r, w := fullPipe(t)
			cmd := m.startWith(w, addr, policyFile(t, `
local up = false
virtual_server "10.0.0.1:80" {
  check = check.lua { every = "100ms", rise = 1, fall = 1, function() up = not up; return up, "as it turns" end },
  real_server "192.168.0.1:80",
}`))
			w.Close()
			m.Receive("READY=1")
			for range 10 { // each after the loops have had a turn
				m.Receive("WATCHDOG=1")
			}
			var text servertest.LogText
			var reading sync.WaitGroup
			if read {
				reading.Go(func() { io.Copy(&text, r) })
				servertest.Await(t, func() error {
					log := text.String()
					return servertest.Want(strings.Contains(log, "server down"), "the waiting lines have not arrived:\n%.2000s", log)
				})
			}
			cmd.Process.Signal(syscall.SIGTERM)
			if err := cmd.Wait(); err != nil {
				t.Errorf("the end: %v", err)
			}
			if !read {
				return
			}
			reading.Wait()
			logged := text.String()
			for _, want := range []string{"msg=starting", "server down", "stopped; the IPVS table is unchanged"} {
				if !strings.Contains(logged, want) {
					t.Errorf("the log lacks %q:\n%s", want, strings.Trim(logged, "\x00"))
				}
			}
		})
	}
}
