package program

import (
	"context"
	"os/exec"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// termGrace is the time between SIGTERM and SIGKILL, as with keepalived.
const termGrace = 2 * time.Second

// detachGrace is how long the children of a program that has ended get to leave its group. A daemon calls setsid
// only after its fork, when its parent may have ended already.
const detachGrace = 500 * time.Millisecond

// detachPoll is the interval at which a group is examined during that time.
const detachPoll = 5 * time.Millisecond

// A group is the process group of a program, identified by the ID of the program. The kernel
// does not reuse the ID until the program is reaped and the group is empty.
type group int

func groupOf(cmd *exec.Cmd) group { return group(cmd.Process.Pid) }

// runUntil returns when the program has ended, and stops the whole group if ctx ends first. It
// reports whether the program ended before ctx. It does not reap the program.
func (g group) runUntil(ctx context.Context) bool {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		g.awaitEnd()
	}()
	before := g.endedBefore(ctx, ended)
	if !before {
		g.signal(syscall.SIGKILL)
	}
	<-ended
	return before
}

// killRest kills the processes that are still in the group of a reaped program after grace, or when ctx ends. It
// returns as soon as there are none.
func (g group) killRest(ctx context.Context, grace time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, grace)
	defer cancel()
	for g.hasProcesses() {
		select {
		case <-ctx.Done():
			g.signal(syscall.SIGKILL)
			return
		case <-time.After(detachPoll):
		}
	}
}

func (g group) hasProcesses() bool { return syscall.Kill(-int(g), 0) == nil }

// endedBefore waits for the end of the program, and asks the group to terminate when
// ctx ends.
func (g group) endedBefore(ctx context.Context, ended <-chan struct{}) bool {
	select {
	case <-ended:
		return true
	case <-ctx.Done():
	}
	g.signal(syscall.SIGTERM)
	grace := time.NewTimer(termGrace)
	defer grace.Stop()
	select {
	case <-ended:
	case <-grace.C:
	}
	return false
}

// awaitEnd waits until the program has ended, without reaping it.
func (g group) awaitEnd() {
	for {
		err := unix.Waitid(unix.P_PID, int(g), nil, unix.WEXITED|unix.WNOWAIT, nil)
		if err != unix.EINTR {
			return
		}
	}
}

func (g group) signal(s syscall.Signal) {
	syscall.Kill(-int(g), s) // ESRCH: no process is left
}
