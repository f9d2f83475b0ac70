package host

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"luavs/checks/check"
)

// retryInterval is the delay between attempts to connect to a server whose queue of new connections is full.
const retryInterval = 10 * time.Millisecond

// DialUnix connects to the stream socket at a path, but to none of the daemon's own. Unless ctx has ended,
// [check.Blame] has the cause of its error: a missing or dead socket is the server's failure, and all else is local.
func DialUnix(ctx context.Context, path string, own []string) (net.Conn, error) {
	// The descriptor holds on to the file, so the one that is examined is the one that is connected to, even if a link
	// changes in between.
	file, err := os.OpenFile(path, unix.O_PATH, 0)
	if err != nil {
		return nil, failure(path, err)
	}
	defer file.Close()
	info, err := file.Stat()
	switch {
	case err != nil:
		return nil, failure(path, err)
	case info.Mode().Type() != fs.ModeSocket:
		return nil, check.Faultf(check.Refused, "%s is not a socket", path)
	case isOneOf(info, own):
		return nil, ownSocketFailure(path)
	}

	conn, err := connect(ctx, "/proc/self/fd/"+strconv.Itoa(int(file.Fd())))
	switch {
	case err == nil:
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled), errors.Is(err, os.ErrDeadlineExceeded):
		return nil, err
	case errors.Is(err, fs.ErrNotExist):
		return nil, check.Faultf(check.Local, "%s: cannot connect without /proc; mount it", path)
	default:
		return nil, failure(path, err)
	}

	// A socket that was moved is no longer at its path, but it still reports the path with which it was created.
	if slices.Contains(own, conn.RemoteAddr().String()) {
		conn.Close()
		return nil, ownSocketFailure(path)
	}
	return conn, nil
}

// isOneOf reports whether one of the paths leads to a file.
func isOneOf(file fs.FileInfo, paths []string) bool {
	return slices.ContainsFunc(paths, func(path string) bool {
		other, err := os.Stat(path)
		return err == nil && os.SameFile(file, other)
	})
}

// connect waits while the server's queue is full, as TCP does. Otherwise a burst of checks would fail a healthy server.
func connect(ctx context.Context, path string) (net.Conn, error) {
	var dialer net.Dialer
	for {
		conn, err := dialer.DialContext(ctx, "unix", path)
		if !errors.Is(err, syscall.EAGAIN) {
			return conn, err
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(retryInterval):
		}
	}
}

// failure gives an error its cause. The rules for the network do not fit: they would blame a route for a denied socket,
// and the director for a missing one.
func failure(path string, err error) error {
	errno, _ := errors.AsType[syscall.Errno](err)
	switch errno {
	case syscall.ENOENT, syscall.ENOTDIR, syscall.ECONNREFUSED:
		return check.Faultf(check.Refused, "%s: %v", path, errno)
	case syscall.EACCES, syscall.EPERM:
		return check.Faultf(check.Local, "%s: permission denied; let the user of LuaVS write to the socket and enter its directory", path)
	case syscall.EPROTOTYPE:
		return check.Faultf(check.Local, "%s is not a stream socket", path)
	}
	return check.Faultf(check.Local, "%s: %s", path, check.PlainError(err))
}

func ownSocketFailure(path string) error {
	return check.Faultf(check.Local, "%s: permission denied; policies cannot use the sockets of LuaVS itself", path)
}
