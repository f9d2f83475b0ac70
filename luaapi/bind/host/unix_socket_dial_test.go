package host

import (
	"context"
	"errors"
	"net"
	"os"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"luavs/checks/check"
)

func listen(t *testing.T, path string) *net.UnixListener {
	t.Helper()
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: path})
	must(t, err)
	t.Cleanup(func() { l.Close() })
	return l
}

func wantFailure(t *testing.T, path string, own []string, wantCause check.Cause, wantReason string) {
	t.Helper()
	conn, err := DialUnix(t.Context(), path, own)
	if err == nil {
		conn.Close()
		t.Errorf("connected to %s", path)
		return
	}
	if cause, reason := check.Blame(err); cause != wantCause || !strings.HasPrefix(reason, path+wantReason) {
		t.Errorf("got %s: %s, want %s: %s%s", cause, reason, wantCause, path, wantReason)
	}
}

func TestCauses(t *testing.T) {
	dir := t.TempDir()
	dead := listen(t, dir+"/dead")
	dead.SetUnlinkOnClose(false)
	// Unlike Close, this also ends a copy that a forked process has not closed yet.
	file, err := dead.File()
	must(t, err)
	defer file.Close()
	must(t, unix.Shutdown(int(file.Fd()), unix.SHUT_RDWR))
	must(t, os.WriteFile(dir+"/file", nil, 0o600))
	datagrams, err := net.ListenPacket("unixgram", dir+"/log")
	must(t, err)
	defer datagrams.Close()

	wantFailure(t, dir+"/dead", nil, check.Refused, ": connection refused")
	wantFailure(t, dir+"/missing", nil, check.Refused, ": no such file")
	wantFailure(t, dir+"/missing/s", nil, check.Refused, ": no such file")
	wantFailure(t, dir+"/file", nil, check.Refused, " is not a socket")
	wantFailure(t, dir+"/log", nil, check.Local, " is not a stream socket")
}

func TestADeniedSocketIsLocal(t *testing.T) {
	dir := t.TempDir()
	must(t, os.Mkdir(dir+"/private", 0o700))
	listen(t, dir+"/s")
	listen(t, dir+"/private/s")
	must(t, os.Chmod(dir+"/s", 0o400))
	must(t, os.Chmod(dir+"/private", 0))
	defer os.Chmod(dir+"/private", 0o700)

	// Root would ignore the modes. The thread stays locked, so it ends with the test.
	runtime.LockOSThread()
	var none [2]unix.CapUserData
	must(t, unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0]))

	wantFailure(t, dir+"/s", nil, check.Local, ": permission denied")
	wantFailure(t, dir+"/private/s", nil, check.Local, ": permission denied")
}

const ownReason = ": permission denied; policies cannot use the sockets of LuaVS itself"

func TestAnOwnSocketIsDeniedByEveryName(t *testing.T) {
	dir := t.TempDir()
	own := []string{dir + "/absent", dir + "/own"}
	listen(t, dir+"/own")
	must(t, os.Symlink("own", dir+"/soft"))
	must(t, os.Link(dir+"/own", dir+"/hard"))
	for _, name := range []string{"/own", "/soft", "/hard"} {
		wantFailure(t, dir+name, own, check.Local, ownReason)
	}
	wantFailure(t, dir+"/own", []string{dir + "/soft"}, check.Local, ownReason)

	must(t, os.Rename(dir+"/own", dir+"/moved"))
	wantFailure(t, dir+"/moved", own, check.Local, ownReason)
}

func TestAChangingLinkNeverLeadsToAnOwnSocket(t *testing.T) {
	dir := t.TempDir()
	listen(t, dir+"/own")
	other := listen(t, dir+"/other")
	// By this spelling, only the examination of the file can recognise the socket.
	own := []string{dir + "/./own"}
	ctx, stop := context.WithCancel(t.Context())
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		for i := 0; ctx.Err() == nil; i++ {
			os.Symlink([]string{"own", "other"}[i%2], dir+"/next")
			os.Rename(dir+"/next", dir+"/link")
		}
	}()
	defer func() { stop(); <-stopped }()

	for connections := 0; connections < 500; {
		conn, err := DialUnix(t.Context(), dir+"/link", own)
		if err != nil {
			continue
		}
		connections++
		conn.Close()
		if peer := conn.RemoteAddr().String(); peer != dir+"/other" {
			t.Fatalf("connected to %s", peer)
		}
		accepted, err := other.Accept()
		must(t, err)
		accepted.Close()
	}
}

func TestAFullQueueIsAwaited(t *testing.T) {
	path := t.TempDir() + "/s"
	server, err := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	must(t, err)
	defer unix.Close(server)
	must(t, unix.Bind(server, &unix.SockaddrUnix{Name: path}))
	must(t, unix.Listen(server, 0))
	first, err := DialUnix(t.Context(), path, nil)
	must(t, err)
	defer first.Close()

	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := DialUnix(ctx, path, nil); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("while the queue is full: got %v, want a timeout", err)
		}

		time.AfterFunc(time.Second, func() {
			accepted, _, _ := unix.Accept(server)
			unix.Close(accepted)
		})
		conn, err := DialUnix(t.Context(), path, nil)
		must(t, err)
		conn.Close()
	})
}
