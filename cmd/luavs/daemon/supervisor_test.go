package daemon

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"luavs/internal/testkit/hosttest"
)

// The supervisor is the daemon's connection to systemd, which restarts the daemon unless it regularly sends WATCHDOG=1.

func TestTheWatchdogIsFedOnlyWhileTheDaemonIsAlive(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "notify.sock")
	systemd := hosttest.NewManager(t, socket)
	synctest.Test(t, func(t *testing.T) {
		s := &supervisor{log: discardLog, addr: socket, watchdog: 3 * time.Second}

		// Each check of the daemon hangs until the test lets it pass.
		alive := make(chan struct{})
		checkAlive := func(context.Context) error {
			<-alive
			return nil
		}
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- s.watch(ctx, checkAlive) }()

		// Messages arrive in order, so if this marker comes first, nothing was sent during the minute.
		advance(time.Minute)
		s.notify("MARKER=1")
		if got := systemd.Receive(""); got != "MARKER=1" {
			t.Errorf("got %q from a hanging daemon, want no message", got)
		}

		alive <- struct{}{}
		systemd.Receive("WATCHDOG=1")

		cancel()
		close(alive)
		err := <-ended
		if !errors.Is(err, context.Canceled) {
			t.Errorf("watch returned %v, want context.Canceled", err)
		}
	})
}

func TestTheSupervisorIsTakenFromTheEnvironment(t *testing.T) {
	const socket = "/run/notify"
	tests := []struct {
		name         string
		usec, pid    string
		wantWatchdog time.Duration
	}{
		{"no watchdog", "", "", 0},
		{"a watchdog for any process", "3000000", "", 3 * time.Second},
		{"a watchdog for this process", "3000000", strconv.Itoa(os.Getpid()), 3 * time.Second},
		{"a watchdog for another process", "3000000", "1", 0},
		{"an invalid interval", "soon", "", 0},
		{"an interval of zero", "0", "", 0},
		{"a negative interval", "-1", "", 0},
		{"an interval that overflows", "99999999999999999999", "", 0},
	}
	for _, tt := range tests {
		t.Setenv("NOTIFY_SOCKET", socket)
		t.Setenv("WATCHDOG_USEC", tt.usec)
		t.Setenv("WATCHDOG_PID", tt.pid)

		s := newSupervisor(discardLog)

		if s.watchdog != tt.wantWatchdog {
			t.Errorf("%s: got the watchdog interval %v, want %v", tt.name, s.watchdog, tt.wantWatchdog)
		}
		if s.addr != socket {
			t.Errorf("%s: got the socket %q, want %q", tt.name, s.addr, socket)
		}
		if _, isSet := os.LookupEnv("NOTIFY_SOCKET"); isSet {
			t.Errorf("%s: NOTIFY_SOCKET is still set, want it hidden from child processes", tt.name)
		}
	}
}
