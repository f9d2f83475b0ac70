package e2e

import (
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"luavs/internal/testkit/hosttest"
	"luavs/internal/testkit/servertest"
)

// manager starts daemons, and listens for their messages.
type manager struct {
	*hosttest.Manager
	t *testing.T
}

func newManager(t *testing.T, addr string) *manager {
	return &manager{hosttest.NewManager(t, addr), t}
}

// start starts the test binary as a daemon that this manager supervises.
func (m *manager) start(addr string, args ...string) *exec.Cmd {
	m.t.Helper()
	return m.startWith(m.t.Output(), addr, args...)
}

// startWith does the same, and writes the log of the daemon to a writer.
func (m *manager) startWith(log io.Writer, addr string, args ...string) *exec.Cmd {
	m.t.Helper()
	cmd := exec.Command(os.Args[0], append([]string{"run", "--dataplane", "memory", "--listen", filepath.Join(m.t.TempDir(), "d.sock")}, args...)...)
	cmd.Env = append(os.Environ(), "LUAVS_TEST_MAIN=1", "NOTIFY_SOCKET="+addr, "WATCHDOG_USEC=300000",
		"GORACE=atexit_sleep_ms=0") // the race detector waits for a second at the end
	cmd.Stderr = log
	if err := cmd.Start(); err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(func() {
		if cmd.ProcessState == nil {
			cmd.Process.Kill()
			cmd.Wait()
		}
	})
	return cmd
}

func policyFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "policy.lua")
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestSupervisorMessages(t *testing.T) {
	for name, addr := range map[string]string{
		"a socket in the file system": filepath.Join(t.TempDir(), "notify.sock"),
		"an abstract socket":          "@luavs-test-" + strconv.Itoa(os.Getpid()),
	} {
		t.Run(name, func(t *testing.T) {
			m := newManager(t, addr)
			path := policyFile(t, `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" {} }`)
			cmd := m.start(addr, path)
			if got, want := m.Receive("READY=1"), "READY=1\nSTATUS=1 policy file, 1 virtual server"; got != want {
				t.Errorf("got %q, want %q", got, want)
			}
			m.Receive("WATCHDOG=1")
			m.Receive("WATCHDOG=1")
			os.WriteFile(path, []byte("oops"), 0o644)
			cmd.Process.Signal(syscall.SIGHUP)
			if got := m.Receive("RELOADING=1"); !strings.Contains(got, "\nMONOTONIC_USEC=") {
				t.Errorf("got %q", got)
			}
			if got := m.Receive("READY=1"); !strings.Contains(got, "1 file not applied") {
				t.Errorf("got %q", got)
			}
			// Changed files need no signal.
			os.WriteFile(path, []byte(`
virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" {} }
virtual_server "10.0.0.2:80" { real_server "192.168.0.1:80" {} }`), 0o644)
			m.Receive("STATUS=1 policy file, 2 virtual servers")
			os.WriteFile(path, []byte("oops again"), 0o644)
			m.Receive("STATUS=1 policy file, 2 virtual servers; 1 file not applied")
			cmd.Process.Signal(syscall.SIGTERM)
			m.Receive("STOPPING=1")
			if err := cmd.Wait(); err != nil {
				t.Error(err)
			}
		})
	}
}

// TestShutdownTime stops a daemon whose policy ignores that, also with a supervisor that does not read its
// messages. The daemon waits up to 2.75 of the 3 seconds, so a busy machine may exceed them: the best
// of ten attempts counts.
func TestShutdownTime(t *testing.T) {
	for name, before := range map[string]func(m *manager, addr string){
		"with a supervisor":                    func(*manager, string) {},
		"with a supervisor that does not read": (*manager).fill,
	} {
		t.Run(name, func(t *testing.T) {
			var took []time.Duration
			for range 10 {
				took = append(took, shutdownTime(t, before))
				if slices.Min(took) <= 3*time.Second {
					return
				}
			}
			t.Errorf("took %v", took)
		})
	}
}

// fill sends messages until the socket of the manager is full.
func (m *manager) fill(addr string) {
	m.t.Helper()
	c, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: addr, Net: "unixgram"})
	if err != nil {
		m.t.Fatal(err)
	}
	defer c.Close()
	for err == nil {
		c.SetWriteDeadline(time.Now().Add(20 * time.Millisecond))
		_, err = c.Write([]byte("FILL=1"))
	}
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		m.t.Fatal(err)
	}
}

// shutdownTime returns how long the daemon takes to end after before was called.
func shutdownTime(t *testing.T, before func(m *manager, addr string)) time.Duration {
	t.Helper()
	addr := filepath.Join(t.TempDir(), "notify.sock")
	m := newManager(t, addr)
	stubborn := filepath.Join(t.TempDir(), "stubborn")
	// The daemon does not wait for this program, which therefore ends by itself once its parent is gone.
	const script = "#!/bin/sh\ntrap '' TERM INT HUP\nwhile [ -d /proc/$PPID ]; do sleep 0.1; done\n"
	if err := os.WriteFile(stubborn, []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	cmd := m.start(addr, "--allow-exec", "--on-exit", "flush", policyFile(t, `
limits { budget = "20ms", reload_grace = 0 } -- Under the race detector, the endless loop below runs for ten times as long.
virtual_server "10.0.0.1:80" {
  real_server "192.168.0.1:80" {},
  real_server "192.168.0.2:80" { check = check.lua { every = "1m", timeout = "50s", function() while true do pcall(sleep, 60) end end } },
  policy = function(vs) while true do pcall(sleep, 60) end end,
}
every("100ms", function() while true do pcall(sleep, 60) end end)
every("100ms", function() while true do end end)
on("start", function() exec.run { "`+stubborn+`", timeout = "1h" } end)
`))
	m.Receive("READY=1")
	m.Receive("WATCHDOG=1")
	m.Receive("WATCHDOG=1")
	m.Receive("WATCHDOG=1")
	before(m, addr)
	began := time.Now()
	cmd.Process.Signal(syscall.SIGTERM)
	if err := cmd.Wait(); err != nil {
		t.Error(err)
	}
	return time.Since(began)
}

func TestAStopFeedsTheWatchdogWhileItWaitsAndEndsAtASecondSignal(t *testing.T) {
	addr := filepath.Join(t.TempDir(), "notify.sock")
	m := newManager(t, addr)
	var log servertest.LogText
	cmd := m.startWith(&log, addr, policyFile(t, `limits { reload_grace = "1h" }
		every("100ms", function() print "begun" sleep "55s" print "completed" end)`))
	m.Receive("READY=1")
	servertest.Await(t, func() error {
		return servertest.Want(strings.Contains(log.String(), "msg=begun"), "the job has not begun")
	})

	cmd.Process.Signal(syscall.SIGTERM)
	m.Receive("STATUS=waiting for running work")
	m.Receive("WATCHDOG=1")
	cmd.Process.Signal(syscall.SIGTERM)

	err := cmd.Wait()
	if err != nil || strings.Contains(log.String(), "msg=completed") {
		t.Errorf("got %v, want a clean exit before the end of the job:\n%s", err, log.String())
	}
}
