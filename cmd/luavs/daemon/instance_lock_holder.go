package daemon

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"luavs/internal/files/regularfile"
)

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
