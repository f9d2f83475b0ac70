package stdlib

import (
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/internal/clock/pausable"
	"luavs/luaapi/bind/host"
)

func TestAServerMayCloseAConnectionThatACheckHasNeglected(t *testing.T) {
	tests := []struct {
		name          string
		before, after time.Duration
		closes        bool
		want          check.Cause
	}{
		{"closes after a long wait", 0, time.Minute, true, check.Local},
		{"closes after a short wait", 0, time.Millisecond, true, check.Protocol},
		{"closes, and the wait was before connecting", time.Minute, 0, true, check.Protocol},
		{"hangs after a long wait", 0, time.Minute, false, check.Timeout},
	}
	for _, tt := range tests {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := pausable.WithTimeout(pausable.Start(t.Context()), time.Hour, errors.New("late"))
			defer cancel()
			ctx = host.WithCheckDeadline(ctx)
			waitForPolicy := func(d time.Duration) {
				pausable.Of(ctx).Pause()
				time.Sleep(d)
				pausable.Of(ctx).Resume()
			}
			waitForPolicy(tt.before)
			client, server := net.Pipe()
			s := &stream{socket: newSocket(ctx, "server", client, &host.Slots{}), conn: client}
			waitForPolicy(tt.after)
			if tt.closes {
				server.Close()
			}

			_, err := s.take(ctx, FindLine, MaxReceived, time.Second)

			failure, ok := errors.AsType[*host.Failure](err)
			if !ok || failure.Cause != tt.want {
				t.Errorf("%s: got %#v, want the cause %s", tt.name, err, tt.want)
			}
		})
	}
}
