package daemon

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// notifyTimeout limits the wait for a service manager that does not read its socket.
	notifyTimeout = time.Second

	// feedsPerWatchdog is how often the watchdog is fed within its timeout, so that one late message does no harm.
	feedsPerWatchdog = 3
)

// A supervisor is the service manager that started the daemon, such as systemd. It receives messages in the protocol of
// sd_notify(3).
type supervisor struct {
	log *slog.Logger

	// addr is the address of its socket. It is empty if there is no service manager.
	addr string

	// watchdog is the time without a message after which it restarts the daemon. Zero means never.
	watchdog time.Duration
}

// newSupervisor reads the supervisor from the environment. It removes the variables, so that programs
// that policies start do not use them.
func newSupervisor(log *slog.Logger) *supervisor {
	s := &supervisor{log: log, addr: os.Getenv("NOTIFY_SOCKET"), watchdog: watchdogTimeout()}
	for _, name := range []string{"NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID"} {
		os.Unsetenv(name)
	}
	return s
}

// watchdogTimeout returns the timeout of the watchdog, or zero if the environment sets none for this process.
func watchdogTimeout() time.Duration {
	pid := os.Getenv("WATCHDOG_PID")
	if pid != "" && pid != strconv.Itoa(os.Getpid()) {
		return 0
	}
	microseconds, err := strconv.ParseInt(os.Getenv("WATCHDOG_USEC"), 10, 64)
	if err != nil || microseconds <= 0 {
		return 0
	}
	return time.Duration(microseconds) * time.Microsecond
}

// environment returns the variables that newSupervisor has removed, for a daemon that takes over from this one.
func (s *supervisor) environment() (all []string) {
	if s.isPresent() {
		all = append(all, "NOTIFY_SOCKET="+s.addr)
	}
	if s.watchdog > 0 {
		all = append(all, fmt.Sprintf("WATCHDOG_USEC=%d", s.watchdog.Microseconds()))
	}
	return all
}

// isPresent reports whether there is a service manager.
func (s *supervisor) isPresent() bool { return s.addr != "" }

// notify sends assignments such as READY=1, all in one datagram. It does nothing without a service manager.
func (s *supervisor) notify(assignments ...string) {
	if !s.isPresent() {
		return
	}
	if err := s.send(strings.Join(assignments, "\n")); err != nil {
		s.log.Warn("cannot notify the service manager (NOTIFY_SOCKET)", "what", assignments[0], "err", err)
	}
}

func (s *supervisor) send(text string) error {
	// Package net also accepts abstract addresses, which begin with @.
	c, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: s.addr, Net: "unixgram"})
	if err != nil {
		return err
	}
	defer c.Close()
	c.SetWriteDeadline(time.Now().Add(notifyTimeout))
	_, err = c.Write([]byte(text))
	return err
}

// notifyReloading reports that a reload begins. systemd requires the time of the monotonic clock with that message.
func (s *supervisor) notifyReloading() {
	var now unix.Timespec
	unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // It fails only for an unknown clock.
	microseconds := time.Duration(now.Nano()).Microseconds()
	s.notify("RELOADING=1", fmt.Sprintf("MONOTONIC_USEC=%d", microseconds), "STATUS=reloading policies")
}

// watch feeds the watchdog of the service manager, if there is one, until ctx is cancelled. Each message needs a
// successful call of checkAlive, so that a daemon that hangs is restarted.
func (s *supervisor) watch(ctx context.Context, checkAlive func(context.Context) error) error {
	if s.watchdog == 0 {
		<-ctx.Done()
		return ctx.Err()
	}
	for {
		if err := checkAlive(ctx); err == nil {
			s.notify("WATCHDOG=1")
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(s.watchdog / feedsPerWatchdog):
		}
	}
}
