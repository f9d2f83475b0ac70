package daemon

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"strings"
	"sync"
	"syscall"

	"luavs/engine/health/datapath"
)

// The instance lock shows other processes that this one manages IPVS or VIPs in its network namespace. It is an abstract
// socket: like the IPVS table, its name exists once per network namespace, and the kernel releases it however the
// process exits. Another luavs connects to the socket to find out who holds it.

const (
	// lockPrefix is the first part of the socket's name. The second part is the range of firewall marks.
	lockPrefix = "@luavs "

	// maxLockAttempts limits the retries for a socket whose holder exits before it can be identified.
	maxLockAttempts = 3

	// maxSocketListSize limits how much of the kernel's list of sockets is read, in bytes. 100,000 sockets need less
	// than half of it.
	maxSocketListSize = 32 << 20
)

// lock takes the instance lock if the daemon needs it. The function that releases it may be called again.
//
// It locks IPVS in this network namespace, together with a range of firewall marks for the private services of
// data-path health checks. It returns an error if another luavs uses one of these marks, because the two would delete
// each other's private services and undo each other's changes. Several daemons can run with separate ranges. A process
// that may not change IPVS cannot block the lock.
func lock(c Config, log *slog.Logger) (release func(), err error) {
	if !c.changesMachine() {
		return func() {}, nil
	}
	release, err = lockMarks(c.PathMarks, log)
	if err != nil {
		return nil, err
	}
	// Overlaps are checked after locking, so that if two daemons start at the same time, at least one sees the other.
	if err := checkOverlap(c.PathMarks, log); err != nil {
		release()
		return nil, err
	}
	return sync.OnceFunc(release), nil
}

// lockMarks takes the socket for exactly this range of marks.
func lockMarks(marks datapath.FWMarkRange, log *slog.Logger) (release func(), err error) {
	name := lockPrefix + marks.String()
	for range maxLockAttempts {
		l, err := net.Listen("unix", name)
		switch {
		case err == nil:
			return serveLock(l), nil
		case !errors.Is(err, syscall.EADDRINUSE):
			return nil, fmt.Errorf("kernel: lock IPVS with the socket %s: %w", name, err)
		}
		holder, err := findLockHolder(name)
		switch {
		case errors.Is(err, syscall.ECONNREFUSED):
			// The holder has just exited.
			continue
		case err != nil:
			return nil, err
		case !holder.canChangeIPVS():
			// The daemon runs without the lock.
			holder.warn(name, log)
			return func() {}, nil
		}
		return nil, fmt.Errorf("kernel: another luavs (%v) manages IPVS in this network namespace, or its VIPs; stop it first, "+
			"or give this one its own --path-marks, --state and --listen, "+
			"and virtual servers that the other does not declare", holder)
	}
	return nil, fmt.Errorf("kernel: the socket %s was held by processes that exited immediately; try again", name)
}

// checkOverlap returns an error if another luavs has locked a range that overlaps this one.
func checkOverlap(marks datapath.FWMarkRange, log *slog.Logger) error {
	others, err := overlapping(marks)
	if err != nil {
		return err
	}
	for _, other := range others {
		name := lockPrefix + other.String()
		holder, err := findLockHolder(name)
		switch {
		case errors.Is(err, syscall.ECONNREFUSED):
			// The holder has just exited.
		case err != nil:
			return err
		case !holder.canChangeIPVS():
			holder.warn(name, log)
		default:
			return fmt.Errorf("kernel: another luavs (%v) uses the firewall marks %v for its check paths, "+
				"and --path-marks %v overlaps them; choose another range", holder, other, marks)
		}
	}
	return nil
}

// overlapping returns the other locked ranges in this network namespace that overlap marks.
func overlapping(marks datapath.FWMarkRange) (others []datapath.FWMarkRange, err error) {
	// /proc/self describes the main thread, which may be in another network namespace.
	f, err := os.Open("/proc/thread-self/net/unix")
	if err != nil {
		return nil, fmt.Errorf("kernel: look for other luavs processes: %w", err)
	}
	defer f.Close()
	lines := bufio.NewScanner(io.LimitReader(f, maxSocketListSize))
	for lines.Scan() {
		// The name of the socket is the last column of each line.
		_, text, isLock := strings.Cut(lines.Text(), " "+lockPrefix)
		if !isLock {
			continue
		}
		var other datapath.FWMarkRange
		if err := other.UnmarshalText([]byte(text)); err != nil {
			continue
		}
		if other != marks && other.Overlaps(marks) {
			others = append(others, other)
		}
	}
	if err := lines.Err(); err != nil {
		return nil, fmt.Errorf("kernel: look for other luavs processes: %w", err)
	}
	return others, nil
}

// serveLock accepts and closes connections. A connection is all that another process needs to learn this one's ID.
func serveLock(l net.Listener) (release func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			conn.Close()
		}
	}()
	return func() {
		l.Close()
		<-done
	}
}
