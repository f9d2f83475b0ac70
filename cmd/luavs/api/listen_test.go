package api

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"

	"luavs/internal/testkit/servertest"
)

// listenAsNobody returns the error of Listen for a user who may write to the directory, but not to root's socket.
func listenAsNobody(path string) error {
	const nobody = 65534
	result := make(chan error)
	go func() {
		// The thread is never unlocked, so it exits with the goroutine, and no other code runs with its identity.
		runtime.LockOSThread()
		syscall.RawSyscall(syscall.SYS_SETFSUID, nobody, 0, 0)
		l, err := Listen(path)
		if err == nil {
			l.Close()
		}
		result <- err
	}()
	return <-result
}

func TestTheSocketOfAnotherUserIsReplacedOnlyIfItsDaemonIsGone(t *testing.T) {
	servertest.AsRoot(t)
	// Only root may enter the parent of t.TempDir.
	dir, err := os.MkdirTemp("/tmp", "luavs")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	if err := os.Chmod(dir, 0o777); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "s")
	first, err := Listen(path)
	if err != nil {
		t.Fatal(err)
	}

	besideLiveErr := listenAsNobody(dir + "/./s")
	first.(*net.UnixListener).SetUnlinkOnClose(false)
	first.Close()
	afterKillErr := listenAsNobody(path)

	if !errors.Is(besideLiveErr, syscall.EADDRINUSE) {
		t.Errorf("beside a live daemon: got %v, want EADDRINUSE", besideLiveErr)
	}
	if afterKillErr != nil {
		t.Errorf("after the daemon was killed: got %v, want the socket", afterKillErr)
	}
}

func TestTheSocketOfAFrozenDaemonIsNotReplaced(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	frozen, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(frozen)
	const fullAfterOne = 0
	if err := errors.Join(syscall.Bind(frozen, &syscall.SockaddrUnix{Name: path}), syscall.Listen(frozen, fullAfterOne)); err != nil {
		t.Fatal(err)
	}
	waiting, err := net.Dial("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	defer waiting.Close()

	_, err = Listen(path)

	if !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("got %v, want EADDRINUSE", err)
	}
}

func TestTheKernelListsASocketByEachPathToIt(t *testing.T) {
	dir := t.TempDir()
	listener, err := Listen(filepath.Join(dir, "a"))
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()

	for path, want := range map[string]bool{"/a": true, "/./a": true, "/b": false, "/missing/a": false} {
		if got := isBound(dir + path); got != want {
			t.Errorf("%s: isBound is %v, want %v", path, got, want)
		}
	}
}
