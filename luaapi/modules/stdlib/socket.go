package stdlib

import (
	"context"
	"errors"
	"net"
	"sync"
	"syscall"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/clock/pausable"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/lua/vm"
)

// A socket is an open connection of the module tcp, tls or udp. It is closed at the latest when the task that has
// opened it ends. Until then, other tasks may use it too, one at a time.
type socket struct {
	// addr is the address of the server as the script has given it.
	addr string

	// raw is the connection without any TLS on top of it.
	raw net.Conn

	// owner is the context of the task that has opened the socket, and forgetOwner stops watching it.
	owner       context.Context
	forgetOwner func() bool

	// waitedBefore is how long the owner had waited for other tasks when it opened the socket.
	waitedBefore time.Duration

	// slots counts the open sockets of the policy.
	slots       *host.Slots
	releaseOnce sync.Once

	// isBusy is true while a task waits for an operation. The VM lock guards it.
	isBusy bool
}

// newSocket takes over a connection, and the slot that was taken for it. The context is that of the calling task.
func newSocket(ctx context.Context, addr string, conn net.Conn, slots *host.Slots) *socket {
	s := &socket{addr: addr, raw: conn, owner: ctx, waitedBefore: pausable.Of(ctx).Waited(), slots: slots}
	s.forgetOwner = context.AfterFunc(ctx, s.release)
	return s
}

// close is safe to call from any goroutine, and more than once.
func (s *socket) close() {
	s.forgetOwner()
	s.release()
}

func (s *socket) release() {
	s.releaseOnce.Do(func() {
		s.raw.Close()
		s.slots.Free(1)
	})
}

// use runs an operation without the VM lock. It raises a Lua error if another task is using the socket, which the
// message calls by the given noun.
func (s *socket) use(L *lua.LState, what, noun string, operation func(ctx context.Context)) {
	if s.isBusy {
		L.RaiseError("%s: the %s is in use by another task", what, noun)
	}
	s.isBusy = true
	defer func() { s.isBusy = false }()
	vm.Wait(L, operation)
}

// errNeglected is the failure for which [socket.wasNeglected] is true.
var errNeglected = &host.Failure{
	Cause:  check.Local,
	Reason: "the server closed the connection after the check had waited for other Lua code of its policy",
}

// wasNeglected reports whether err says that the server has closed a connection that a check had to leave idle. Healthy
// servers do that too.
func (s *socket) wasNeglected(err error) bool {
	isClosed := check.IsEOF(err) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
	if !isClosed {
		return false
	}
	_, isOfCheck := host.CheckDeadline(s.owner)
	idle := pausable.Of(s.owner).Waited() - s.waitedBefore
	return isOfCheck && idle >= model.LongWait
}

// limit makes reads and writes fail after a timeout, or when ctx ends, which is the context of the calling task. The
// caller must call done after them.
func (s *socket) limit(ctx context.Context, timeout time.Duration) (done func()) {
	s.raw.SetDeadline(time.Now().Add(timeout))
	if ctx == s.owner {
		// The end of this task closes the socket, which interrupts the operation.
		return func() {}
	}

	interrupted := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		s.raw.SetDeadline(time.Unix(1, 0))
		close(interrupted)
	})
	return func() {
		isPrevented := stop()
		if !isPrevented {
			// Otherwise the interruption could hit the next operation.
			<-interrupted
		}
	}
}
