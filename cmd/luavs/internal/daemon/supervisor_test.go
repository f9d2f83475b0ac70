package daemon

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"luavs/cmd/luavs/internal/hosttest"
)

func TestWatchdogOfAHangingDaemon(t *testing.T) {
	addr := filepath.Join(t.TempDir(), "notify.sock")
	m := hosttest.NewManager(t, addr)
	synctest.Test(t, func(t *testing.T) {
		v := &supervisor{log: slog.New(slog.DiscardHandler), addr: addr, watchdog: 3 * time.Second}
		ctx, stop := context.WithCancel(t.Context())
		work := make(chan struct{})
		ended := make(chan error, 1)
		go func() {
			ended <- v.watch(ctx, func(context.Context) error { <-work; return nil })
		}()
		time.Sleep(time.Minute)
		synctest.Wait()
		v.notify("MARK=1")
		if got := m.Receive(""); got != "MARK=1" {
			t.Errorf("from a hanging daemon: got %q", got)
		}
		work <- struct{}{}
		m.Receive("WATCHDOG=1")
		stop()
		close(work)
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Errorf("got %v", err)
		}
	})
}

func TestNewSupervisor(t *testing.T) {
	for _, tt := range []struct {
		name, usec, pid string
		want            time.Duration
	}{
		{"no watchdog", "", "", 0},
		{"a watchdog", "3000000", "", 3 * time.Second},
		{"one of this process", "3000000", strconv.Itoa(os.Getpid()), 3 * time.Second},
		{"one of another process", "3000000", "1", 0},
		{"an invalid time", "soon", "", 0},
		{"zero", "0", "", 0},
	} {
		t.Setenv("NOTIFY_SOCKET", "/run/notify")
		t.Setenv("WATCHDOG_USEC", tt.usec)
		t.Setenv("WATCHDOG_PID", tt.pid)
		v := newSupervisor(nil)
		if v.watchdog != tt.want || v.addr != "/run/notify" {
			t.Errorf("%s: got %v at %q, want %v", tt.name, v.watchdog, v.addr, tt.want)
		}
		if _, set := os.LookupEnv("NOTIFY_SOCKET"); set {
			t.Errorf("%s: children inherit NOTIFY_SOCKET", tt.name)
		}
	}
}
