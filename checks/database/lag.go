package database

import (
	"errors"
	"time"

	"luavs/checks/check"
)

// A dialect has what differs between the kinds of servers when a check asks about replication.
type dialect struct {
	replicaQuery string // see [askRole]

	// askLag returns a fault unless a replica is connected, and within the limit.
	askLag func(r *check.Run, limit time.Duration, run queryFunc) error

	// lagPrivilege is what the user needs for askLag.
	lagPrivilege string
}

// examineLag asks a replica for its lag. A missing privilege says nothing about the server, so it does not fail it.
func (d dialect) examineLag(r *check.Run, limit time.Duration, run queryFunc) error {
	err := d.askLag(r, limit, run)
	if _, isDenied := errors.AsType[accessDenied](err); isDenied {
		return check.Faultf(check.Local, "max_lag: grant the check's user %s (%v)", d.lagPrivilege, err)
	}
	return err
}

// judgeLag compares the lag of a replica with the limit. The subject is the replica, or one of its channels.
func judgeLag(r *check.Run, subject string, lag, limit time.Duration) error {
	if lag > limit {
		return check.Faultf(check.Verdict, "%s is %v behind, want at most %v", subject, lag, limit)
	}
	r.AddStep("%s is %v behind", subject, lag)
	return nil
}

// wholeReplica is the subject of a reason that names no channel.
const wholeReplica = "the replica"

// disconnected is the fault of a replica that works, but has lost its primary.
type disconnected struct{ error }

func (e disconnected) Unwrap() error { return e.error }

func notConnected(subject string) error {
	return disconnected{check.Faultf(check.Verdict, "%s is not connected to its primary", subject)}
}

// accessDenied is the fault of a server that refuses a query because the user lacks a privilege.
type accessDenied struct{ error }

func (e accessDenied) Unwrap() error { return e.error }

// seconds returns the duration in a cell, to the millisecond. It is never negative, although clocks can differ.
func (c cell) seconds() (d time.Duration, isKnown bool) {
	number, isNumber := parseDecimal(c.text)
	if c.null || !isNumber {
		return 0, false
	}
	const longest = 1 << 32 // seconds, which a Duration can still hold
	number = min(max(number, 0), longest)
	return time.Duration(number * float64(time.Second)).Round(time.Millisecond), true
}
