//go:build kernel

package e2e

import (
	"context"
	"net"
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// dialFrom returns a dial function for the namespace of a host. A socket stays in the namespace in
// which it was created, so only the call itself needs a thread there.
func (l *lab) dialFrom(name string) func(context.Context, string, string) (net.Conn, error) {
	return l.dialWith(name, &net.Dialer{})
}

// dialWith is dialFrom with settings, such as the client's address.
func (l *lab) dialWith(name string, d *net.Dialer) func(context.Context, string, string) (net.Conn, error) {
	inside := l.threadsOf(name)
	return func(ctx context.Context, network, addr string) (c net.Conn, err error) {
		if failed := inside(func() { c, err = d.DialContext(ctx, network, addr) }); failed != nil {
			return nil, failed
		}
		return c, err
	}
}

// A thread runs the functions that it receives. It ends when it is closed.
type thread chan func()

// threadsOf returns a function that calls another one on a thread in the namespace of a host. Threads are
// used again: in a guest of User Mode Linux, to start one takes longer than a connection.
func (l *lab) threadsOf(name string) func(func()) error {
	idle := make(chan thread, 64)
	l.t.Cleanup(func() {
		for len(idle) > 0 {
			close(<-idle)
		}
	})
	return func(f func()) (err error) {
		var t thread
		select {
		case t = <-idle:
		default:
			if t, err = startThread(name); err != nil {
				return err
			}
		}
		done := make(chan struct{})
		t <- func() { defer close(done); f() }
		<-done
		select {
		case idle <- t:
		default:
			close(t)
		}
		return nil
	}
}

func startThread(name string) (thread, error) {
	t, started := make(thread), make(chan error)
	goOnOwnThread(func() {
		ns, err := os.Open("/run/netns/" + name)
		if err == nil {
			err = unix.Setns(int(ns.Fd()), unix.CLONE_NEWNET)
			ns.Close()
		}
		started <- err
		if err != nil {
			return
		}
		for f := range t {
			f()
		}
	})
	return t, <-started
}

// goOnOwnThread starts f on a thread that ends with it. That is never the main thread, whose namespace is the one
// that /proc/net shows to the whole process.
func goOnOwnThread(f func()) {
	locked := make(chan struct{})
	go func() {
		runtime.LockOSThread()
		if unix.Gettid() == os.Getpid() {
			goOnOwnThread(f)
			runtime.UnlockOSThread()
			close(locked)
			return
		}
		close(locked)
		f()
	}()
	<-locked
}
