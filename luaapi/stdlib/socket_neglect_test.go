package stdlib

import (
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks"
	"luavs/engine/owntime"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/calltime"
	"luavs/luaapi/internal/inbound"
)

func TestAServerMayCloseAConnectionThatACheckHasNeglected(t *testing.T) {
	tests := []struct {
		name          string
		before, after time.Duration
		closes        bool
		want          checks.Cause
	}{
		{"closes after a long wait", 0, time.Minute, true, checks.Local},
		{"closes after a short wait", 0, time.Millisecond, true, checks.Protocol},
		{"closes, and the wait was before connecting", time.Minute, 0, true, checks.Protocol},
		{"hangs after a long wait", 0, time.Minute, false, checks.Timeout},
	}
	for _, tt := range tests {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := owntime.WithTimeout(owntime.Start(t.Context()), time.Hour, errors.New("late"))
			defer cancel()
			ctx = calltime.WithCheckDeadline(ctx)
			waitForPolicy := func(d time.Duration) {
				owntime.Of(ctx).Pause()
				time.Sleep(d)
				owntime.Of(ctx).Resume()
			}
			waitForPolicy(tt.before)
			client, server := net.Pipe()
			s := &stream{socket: newSocket(ctx, "server", client, &host.Slots{}), conn: client}
			waitForPolicy(tt.after)
			if tt.closes {
				server.Close()
			}

			_, err := s.take(ctx, inbound.Line, inbound.MaxSize, time.Second)

			failure, ok := errors.AsType[*host.Failure](err)
			if !ok || failure.Cause != tt.want {
				t.Errorf("%s: got %#v, want the cause %s", tt.name, err, tt.want)
			}
		})
	}
}
