package poller

import (
	"os"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

type epollEvent = unix.EpollEvent

// An epoll reports which connections have new data (epoll(7)). It is opened when the
// first connection is added.
//
// The epoll of the Go runtime watches it as a file. So a goroutine that waits for it
// holds no thread, and one thread both wakes the process and continues that goroutine.
type epoll struct {
	open   bool
	fd     int
	file   *os.File
	raw    syscall.RawConn
	look   func(fd uintptr) bool // for raw.Read; kept to save an allocation
	got    int                   // number of events found by look
	events [128]epollEvent
}

// watch adds a socket, or with again changes the events that are reported for it.
func (e *epoll) watch(s socket, slot int32, events uint32, again bool) error {
	if !e.open {
		if err := e.create(); err != nil {
			return err
		}
	}
	op := unix.EPOLL_CTL_ADD
	if again {
		op = unix.EPOLL_CTL_MOD
	}
	return unix.EpollCtl(e.fd, op, int(s), &epollEvent{Events: events, Fd: slot})
}

func (e *epoll) create() (err error) {
	if e.fd, err = unix.EpollCreate1(unix.EPOLL_CLOEXEC); err != nil {
		return err
	}
	// The runtime waits only for files that are non-blocking.
	if err = unix.SetNonblock(e.fd, true); err != nil {
		unix.Close(e.fd)
		return err
	}
	e.file = os.NewFile(uintptr(e.fd), "epoll")
	if e.raw, err = e.file.SyscallConn(); err != nil {
		e.file.Close()
		return err
	}
	e.look = func(uintptr) bool {
		n, _, errno := unix.RawSyscall6(unix.SYS_EPOLL_PWAIT, uintptr(e.fd), uintptr(unsafe.Pointer(&e.events[0])), uintptr(len(e.events)), 0, 0, 0)
		e.got = int(n)
		if errno != 0 {
			e.got = 0
		}
		return e.got > 0
	}
	e.open = true
	return nil
}

// limit sets the time at which the current wait and later ones end; zero for never. Any
// goroutine may call it between the first watch and close.
func (e *epoll) limit(until time.Time) { e.file.SetReadDeadline(until) }

// wait returns new events, or none when the time set by limit has come. They are valid
// until the next call.
func (e *epoll) wait() []epollEvent {
	if e.raw.Read(e.look) != nil { // the time has come
		return nil
	}
	return e.events[:e.got]
}

func (e *epoll) close() {
	if e.open {
		e.file.Close()
	}
	e.open = false
}
