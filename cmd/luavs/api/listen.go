package api

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Listen opens a socket at path that only its owner may use. It creates missing directories.
func Listen(path string) (net.Listener, error) {
	if isInUse(path) {
		return nil, inUseError{fmt.Errorf("admin socket: another luavs is using %s; stop it, or choose another path with --listen", path)}
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, fmt.Errorf("admin socket: %w; choose another path with --listen", err)
	}
	if err := removeStale(path); err != nil {
		return nil, err
	}
	// With this mask, the socket never has other permissions, not even for a moment.
	umaskLock.Lock()
	old := syscall.Umask(0o177)
	l, err := net.Listen("unix", path)
	syscall.Umask(old)
	umaskLock.Unlock()
	if err != nil {
		return nil, fmt.Errorf("admin socket: %w; choose another path with --listen", err)
	}
	return l, nil
}

// An inUseError says that another daemon listens on a socket.
type inUseError struct{ error }

// Unwrap lets callers tell this error from other reasons why a socket cannot be opened.
func (inUseError) Unwrap() error { return syscall.EADDRINUSE }

// umaskLock keeps concurrent calls of Listen from restoring each other's mask.
var umaskLock sync.Mutex

// removeStale removes a socket that a daemon left behind when it was killed.
func removeStale(path string) error {
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return fmt.Errorf("admin socket: %w", err)
	case info.Mode().Type() != fs.ModeSocket:
		return fmt.Errorf("admin socket: %s exists and is not a socket; choose another path with --listen", path)
	}
	if err := os.Remove(path); err != nil {
		return fmt.Errorf("admin socket: remove the one left behind: %w", err)
	}
	return nil
}

// isInUse reports whether a process listens on a socket. The socket of another user refuses connections whether or not
// its daemon is alive, so the kernel's list of sockets decides for it.
func isInUse(path string) bool {
	c, err := net.DialTimeout("unix", path, time.Second)
	if err == nil {
		c.Close()
		return true
	}
	if errors.Is(err, syscall.EAGAIN) { // The queue of a frozen daemon is full.
		return true
	}
	return errors.Is(err, fs.ErrPermission) && isBound(path)
}

// isBound reports whether the kernel lists a socket at this path. It lists each path as its process has spelt it, so
// only absolute ones can be compared.
func isBound(path string) bool {
	list, err := os.Open("/proc/self/net/unix")
	if err != nil {
		return false
	}
	defer list.Close()
	lines := bufio.NewScanner(list)
	for lines.Scan() {
		_, fromRoot, isAbsolute := strings.Cut(lines.Text(), " /")
		if isAbsolute && isSamePath("/"+fromRoot, path) {
			return true
		}
	}
	return false
}

// isSamePath reports whether two paths lead to the same file. It examines no file of another name, which could be on
// a slow disk.
func isSamePath(a, b string) bool {
	if filepath.Base(a) != filepath.Base(b) {
		return false
	}
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	if errA != nil || errB != nil {
		return a == b
	}
	return os.SameFile(infoA, infoB)
}
