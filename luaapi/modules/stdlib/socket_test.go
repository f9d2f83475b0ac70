package stdlib

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"luavs/luaapi/bind/host"
)

// openPipe returns a socket that belongs to the task of ctx, and the server's end of its connection.
func openPipe(t *testing.T, ctx context.Context) (*socket, net.Conn) {
	slots := &host.Slots{Most: 1}
	if err := slots.Take(1); err != nil {
		t.Fatal(err)
	}
	ours, theirs := net.Pipe()
	t.Cleanup(func() { theirs.Close() })
	return newSocket(ctx, "server", ours, slots), theirs
}

// readByte waits up to an hour for one byte on behalf of the task of ctx, and returns how long that took.
func readByte(ctx context.Context, s *socket) (time.Duration, error) {
	started := time.Now()
	done := s.limit(ctx, time.Hour)
	defer done()
	_, err := s.raw.Read(make([]byte, 1))
	return time.Since(started), err
}

func TestTheEndOfItsOwnerInterruptsAndClosesASocket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		owner, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		s, _ := openPipe(t, owner)

		took, err := readByte(owner, s)
		s.close()

		if took != time.Second {
			t.Errorf("the read took %v, want 1s", took)
		}
		if !errors.Is(err, io.ErrClosedPipe) {
			t.Errorf("got the error %v, want %v", err, io.ErrClosedPipe)
		}
		if taken := s.slots.Taken(); taken != 0 {
			t.Errorf("%d slots are taken, want 0", taken)
		}
	})
}

func TestTheEndOfAnotherTaskInterruptsASocketButLeavesItOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, server := openPipe(t, t.Context())
		other, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()

		took, _ := readByte(other, s)
		go io.WriteString(server, "x")
		_, err := readByte(t.Context(), s)

		if took != time.Second {
			t.Errorf("the read of the other task took %v, want 1s", took)
		}
		if err != nil {
			t.Errorf("the owner's read got the error %v, want none", err)
		}
	})
}
