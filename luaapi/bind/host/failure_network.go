package host

import (
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"
	"time"

	"luavs/checks/check"
)

// This file turns the errors of connections into the failures that Lua code sees.

// NetworkFailure returns the error of a connection as one line, with its cause. The result is nil or a [*Failure].
func NetworkFailure(err error, timeout time.Duration) error {
	switch {
	case err == nil:
		return nil
	case IsConnectionLost(err):
		return &Failure{Cause: check.Unreachable, Reason: "the connection is lost: the server has stopped responding"}
	case IsTimeout(err):
		return NoAnswer(timeout, "")
	case errors.Is(err, net.ErrClosed):
		return &Failure{Cause: check.Local, Reason: "the connection is closed"}
	case errors.Is(err, io.EOF):
		return &Failure{Cause: check.Protocol, Reason: "the server closed the connection"}
	}
	cause, reason := check.Blame(err)
	return &Failure{Cause: cause, Reason: reason}
}

// NoAnswer returns the failure of a call that has timed out. The note is appended to its reason.
func NoAnswer(timeout time.Duration, note string) error {
	return &Failure{Cause: check.Timeout, Reason: fmt.Sprintf("no answer within %v%s", timeout, note)}
}

// IsTimeout reports whether an error calls itself a timeout.
func IsTimeout(err error) bool {
	var timedOut net.Error
	return errors.As(err, &timedOut) && timedOut.Timeout()
}

// IsConnectionLost reports whether the kernel has given up a connection. Go calls that a timeout too, but the call
// still had time, and a script must not wait on that connection again.
func IsConnectionLost(err error) bool { return errors.Is(err, syscall.ETIMEDOUT) }
