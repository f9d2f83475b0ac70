package host

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"luavs/checks/check"
)

// This file names Unix sockets and connects to them, for the Lua modules tcp and http.

const (
	examplePath = "/run/app.sock"

	// maxPath and maxLinks are the kernel's limits for the bytes of a path and the links in it (path_resolution(7)).
	maxPath  = 4095
	maxLinks = 40
)

// CheckSocketPath returns an error unless a text is an absolute path that could be that of a socket. This excludes abstract
// sockets, which have no file and so no permissions.
func CheckSocketPath(text string) error {
	if path, ok := CutUnixScheme(text); ok {
		return fmt.Errorf("write a Unix socket as its absolute path alone, as in %.200q", path)
	}
	isPath := filepath.IsAbs(text) && len(text) <= maxPath && !strings.ContainsRune(text, 0)
	if !isPath || strings.HasSuffix(text, "/") {
		return fmt.Errorf("want the absolute path of a Unix socket, such as %q, got %.200q", examplePath, text)
	}
	return nil
}

// CutUnixScheme recognises how other programs write a socket: "unix:PATH", "unix://PATH" and HAProxy's "unix@PATH". It
// returns the path to suggest instead. A port of a host with the name unix, as in "unix:80", is no such form.
func CutUnixScheme(text string) (path string, ok bool) {
	hasScheme := strings.HasPrefix(text, "unix:") || strings.HasPrefix(text, "unix@")
	if !hasScheme {
		return "", false
	}
	path = strings.TrimPrefix(text[len("unix:"):], "//")
	if filepath.IsAbs(path) {
		return path, true
	}
	return examplePath, strings.ContainsAny(path, "./@")
}

// SameSocket reports whether two absolute paths now lead to the same place. Nothing needs to exist there, so the result
// is the same while a server is stopped.
func SameSocket(a, b string) bool { return resolve(a) == resolve(b) }

// resolve follows the links in an absolute path. Unlike [filepath.EvalSymlinks], it keeps the parts that it cannot
// examine as they are.
func resolve(path string) string {
	resolved, links := "/", 0
	for path != "" {
		name, rest, _ := strings.Cut(path, "/")
		next := filepath.Join(resolved, name)
		target, err := os.Readlink(next)
		if err != nil || links == maxLinks {
			resolved, path = next, rest
			continue
		}
		links++
		if filepath.IsAbs(target) {
			resolved = "/"
		}
		path = target + "/" + rest
	}
	return resolved
}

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
