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
	"syscall"

	"luavs/engine"
)

// A claim shows other processes that this one manages IPVS in its network namespace. It is an abstract
// socket: like the IPVS table, its name exists once per network namespace, and the kernel releases
// it when the process ends, for whatever reason. Another luavs connects to it to find the holder.
type claim struct {
	listener net.Listener // nil if an unprivileged process holds the socket
	ended    chan struct{}
}

const (
	// claimName is the first part of the socket name. The second is the range of firewall marks.
	claimName = "@luavs "

	// claimTries is how often a claim is tried again because its holder has just ended.
	claimTries = 3

	// maxSockets limits how much of the kernel's list of sockets is read, in bytes: 100,000 sockets
	// need less than half of it.
	maxSockets = 32 << 20
)

// claimKernel claims IPVS in this network namespace, with a range of firewall marks for check paths. It
// returns an error if another luavs uses one of these marks: the two would delete each other's check
// paths, and undo each other's changes. Several daemons can run with separate ranges. A process that
// may not change IPVS cannot prevent a claim.
func claimKernel(marks engine.Marks, log *slog.Logger) (*claim, error) {
	c, err := claimMarks(marks, log)
	if err != nil {
		return nil, err
	}
	if err := checkOverlap(marks, log); err != nil { // after the claim: if two start at once, one of them sees the other
		c.release()
		return nil, err
	}
	return c, nil
}

// claimMarks claims a range of marks.
func claimMarks(marks engine.Marks, log *slog.Logger) (*claim, error) {
	name := claimName + marks.String()
	for range claimTries {
		l, err := net.Listen("unix", name)
		switch {
		case err == nil:
			return serveClaim(l), nil
		case !errors.Is(err, syscall.EADDRINUSE):
			return nil, fmt.Errorf("kernel: lock IPVS with the socket %s: %w", name, err)
		}
		holder, err := holderOf(name)
		switch {
		case errors.Is(err, syscall.ECONNREFUSED):
			continue // it has just ended
		case err != nil:
			return nil, err
		case !holder.canChangeIPVS():
			holder.warn(name, log)
			return &claim{}, nil
		}
		return nil, fmt.Errorf("kernel: another luavs (%v) manages IPVS in this network namespace; stop it first, or give this one its own --path-marks, --state and --listen, and virtual servers that the other does not declare", holder)
	}
	return nil, fmt.Errorf("kernel: the socket %s was held by processes that exited immediately; try again", name)
}

// checkOverlap returns an error if another luavs has claimed a range that overlaps this one.
func checkOverlap(marks engine.Marks, log *slog.Logger) error {
	others, err := overlapping(marks)
	for _, other := range others {
		name := claimName + other.String()
		holder, err := holderOf(name)
		switch {
		case errors.Is(err, syscall.ECONNREFUSED): // it has just ended
		case err != nil:
			return err
		case !holder.canChangeIPVS():
			holder.warn(name, log)
		default:
			return fmt.Errorf("kernel: another luavs (%v) uses the firewall marks %v for its check paths, and --path-marks %v overlaps them; choose another range", holder, other, marks)
		}
	}
	return err
}

// overlapping returns the other claimed ranges in this network namespace that overlap marks.
func overlapping(marks engine.Marks) (others []engine.Marks, err error) {
	f, err := os.Open("/proc/thread-self/net/unix") // the main thread may be in another namespace
	if err != nil {
		return nil, fmt.Errorf("kernel: look for other luavs processes: %w", err)
	}
	defer f.Close()
	lines := bufio.NewScanner(io.LimitReader(f, maxSockets))
	for lines.Scan() { // Num RefCount Protocol Flags Type St Inode Path, as in unix_seq_show of net/unix/af_unix.c
		_, text, found := strings.Cut(lines.Text(), " "+claimName)
		var other engine.Marks
		if found && other.UnmarshalText([]byte(text)) == nil && other != marks && other.Overlaps(marks) {
			others = append(others, other)
		}
	}
	if err := lines.Err(); err != nil {
		return nil, fmt.Errorf("kernel: look for other luavs processes: %w", err)
	}
	return others, nil
}

// serveClaim accepts connections, so that others can find the process ID.
func serveClaim(l net.Listener) *claim {
	c := &claim{listener: l, ended: make(chan struct{})}
	go func() {
		defer close(c.ended)
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			conn.Close()
		}
	}()
	return c
}

// release ends the claim.
func (c *claim) release() {
	if c.listener != nil {
		c.listener.Close()
		<-c.ended
	}
}
