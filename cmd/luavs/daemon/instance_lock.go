package daemon

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"luavs/engine/health/datapath"
	"luavs/internal/files/regularfile"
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

const (
	lockDialTimeout = time.Second

	// maxProcFile limits how much of a file in /proc is read, in bytes.
	maxProcFile = 64 << 10
)

// A lockHolder is a process that holds the socket of the instance lock.
type lockHolder struct {
	// pid is zero if the process is in another PID namespace, such as a container.
	pid int32
	uid uint32
}

// findLockHolder returns the process that listens on a socket. The error is ECONNREFUSED if none does.
func findLockHolder(name string) (lockHolder, error) {
	conn, err := net.DialTimeout("unix", name, lockDialTimeout)
	if err != nil {
		return lockHolder{}, fmt.Errorf("kernel: find the process that holds the socket %s: %w", name, err)
	}
	defer conn.Close()
	raw, err := conn.(*net.UnixConn).SyscallConn()
	if err != nil {
		return lockHolder{}, err
	}
	var peer *unix.Ucred
	var peerErr error
	err = raw.Control(func(fd uintptr) {
		peer, peerErr = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED)
	})
	if err != nil {
		return lockHolder{}, err
	}
	if peerErr != nil {
		return lockHolder{}, fmt.Errorf("kernel: find the process that holds the socket %s: %w", name, peerErr)
	}
	return lockHolder{pid: peer.Pid, uid: peer.Uid}, nil
}

// String describes the process for error messages.
func (h lockHolder) String() string {
	if h.pid == 0 {
		return "in another PID namespace"
	}
	return fmt.Sprintf("pid %d", h.pid)
}

// canChangeIPVS reports whether the holder may change IPVS, as far as this process can find out. A process of the same
// user always counts, because it could kill this one anyway. If the capabilities of the holder cannot be read, only
// root counts.
func (h lockHolder) canChangeIPVS() bool {
	if int(h.uid) == os.Geteuid() {
		return true
	}
	capabilities, err := h.capabilities()
	if err != nil {
		return h.uid == 0
	}
	return capabilities&(1<<unix.CAP_NET_ADMIN) != 0
}

// warn logs that an unprivileged process holds the socket.
func (h lockHolder) warn(name string, log *slog.Logger) {
	log.Warn("an unprivileged process holds the luavs lock; a second luavs would not be detected",
		"socket", name, "pid", h.pid, "uid", h.uid, "fix", "investigate that process")
}

// capabilities returns the effective capabilities of the process. It returns an error if the process is
// in another user namespace: anyone can create one, and has all capabilities in it.
func (h lockHolder) capabilities() (uint64, error) {
	if h.pid == 0 {
		return 0, errors.New("not visible here")
	}
	holderUIDs, err := regularfile.Read(fmt.Sprintf("/proc/%d/uid_map", h.pid), maxProcFile)
	if err != nil {
		return 0, err
	}
	ownUIDs, err := regularfile.Read("/proc/self/uid_map", maxProcFile)
	if err != nil {
		return 0, err
	}
	if !bytes.Equal(ownUIDs, holderUIDs) {
		return 0, errors.New("in another user namespace")
	}

	status, err := regularfile.Read(fmt.Sprintf("/proc/%d/status", h.pid), maxProcFile)
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(status)) {
		if text, ok := strings.CutPrefix(line, "CapEff:"); ok {
			return strconv.ParseUint(strings.TrimSpace(text), 16, 64)
		}
	}
	return 0, errors.New("no CapEff")
}
