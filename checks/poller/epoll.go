package poller

import (
	"os"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

type epollEvent = unix.EpollEvent

// An eventMask is a set of the events of epoll_ctl(2).
type eventMask uint32

const (
	noEvents eventMask = 0

	// A run waits for receiveEvents when it needs data, and for sendEvents while it cannot send or is connecting.
	receiveEvents eventMask = unix.EPOLLIN | unix.EPOLLRDHUP
	sendEvents    eventMask = receiveEvents | unix.EPOLLOUT

	// closeEvents mean that the server will send nothing more.
	closeEvents eventMask = unix.EPOLLRDHUP | unix.EPOLLHUP | unix.EPOLLERR
)

// maxEvents is how many events one wait can return.
const maxEvents = 128

// An epoll reports which connections have new data (epoll(7)). It is opened when the first connection is added.
//
// The epoll of the Go runtime watches it as a file. So a goroutine that waits for it holds no thread, and one thread
// both wakes the process and continues that goroutine.
type epoll struct {
	isOpen bool
	fd     int
	file   *os.File
	raw    syscall.RawConn

	// pollFunc is the method poll. Binding it once saves an allocation for each wait.
	pollFunc func(fd uintptr) bool

	// The last poll has filled the first eventCount of the events.
	eventCount int
	events     [maxEvents]epollEvent
}

// watch sets the events that are reported for the socket of a run. They are edge-triggered, and carry its ID.
func (e *epoll) watch(r *run, events eventMask) error {
	if !e.isOpen {
		if err := e.open(); err != nil {
			return err
		}
	}
	operation := unix.EPOLL_CTL_ADD
	if r.isWatched() {
		operation = unix.EPOLL_CTL_MOD
	}
	event := epollEvent{Events: uint32(events | unix.EPOLLET), Fd: r.slot, Pad: r.serial}
	return unix.EpollCtl(e.fd, operation, int(r.socket), &event)
}

// runIDOf returns the ID that watch has put into the data of an event.
func runIDOf(event epollEvent) runID { return runID{slot: event.Fd, serial: event.Pad} }

func (e *epoll) open() error {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return err
	}
	// The runtime waits only for files that are non-blocking.
	if err := unix.SetNonblock(fd, true); err != nil {
		unix.Close(fd)
		return err
	}
	file := os.NewFile(uintptr(fd), "epoll")
	raw, err := file.SyscallConn()
	if err != nil {
		file.Close()
		return err
	}
	*e = epoll{isOpen: true, fd: fd, file: file, raw: raw, pollFunc: e.poll}
	return nil
}

// poll fetches the pending events without waiting, and reports whether there are any.
func (e *epoll) poll(fd uintptr) bool {
	n, _, errno := unix.RawSyscall6(unix.SYS_EPOLL_PWAIT, fd, uintptr(unsafe.Pointer(&e.events)), maxEvents, 0, 0, 0)
	if errno != 0 {
		return false
	}
	e.eventCount = int(n)
	return e.eventCount > 0
}

// setDeadline sets when the current wait and later ones end. The zero time means never. Any goroutine may call it while
// the epoll is open.
func (e *epoll) setDeadline(deadline time.Time) { e.file.SetReadDeadline(deadline) }

// interrupt makes waits return immediately, until another deadline is set.
func (e *epoll) interrupt() {
	longAgo := time.Unix(1, 0)
	e.setDeadline(longAgo)
}

// wait returns new events, which are valid until the next call. It does not wait beyond the deadline.
func (e *epoll) wait() []epollEvent {
	err := e.raw.Read(e.pollFunc)
	// Read does not poll once the deadline has passed, which on a starved machine it always has.
	hasEvents := err == nil || e.poll(uintptr(e.fd))
	if !hasEvents {
		return nil
	}
	return e.events[:e.eventCount]
}

func (e *epoll) close() {
	if e.isOpen {
		e.file.Close()
	}
	e.isOpen = false
}
