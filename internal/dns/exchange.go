package dns

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	miekg "github.com/miekg/dns"
)

// attempts is how often each server is asked over UDP, which may lose the query or the
// response.
const attempts = 2

// A transport is a network of package net.
type transport string

const (
	udp transport = "udp"
	tcp transport = "tcp"
)

// ErrSilent means that a server did not respond in time.
var ErrSilent = errors.New("no answer")

var errReferral = errors.New("does not have the zone, and does not recurse")

// A reply is the outcome of one attempt.
type reply struct {
	attempt int
	records []Record
	err     error

	// overtaken are the servers before the one that has responded, unless all attempts with them had failed by then.
	overtaken []netip.AddrPort
}

// An askFunc sends a query to one server, and returns the records of its answer section.
type askFunc func(ctx context.Context, to netip.AddrPort) ([]Record, error)

// exchange asks one server after another until one responds, and returns the records of its
// answer section. There are none for a name that does not exist. The next attempt starts when the
// latest has failed or used its share of the time that ctx leaves, but a late response still counts.
// The error is that of the last attempt.
func exchange(ctx context.Context, servers []netip.AddrPort, ask askFunc) reply {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	total := attempts * len(servers)
	replies := make(chan reply, total)
	var started, failed int
	var shareUsed <-chan time.Time
	startNext := func() {
		isTooLateToRetry := started > 0 && ctx.Err() != nil
		if started == total || isTooLateToRetry {
			return
		}
		n := started
		running.Go(func() { replies <- attempt(ctx, n, servers, ask) })
		shareUsed = afterShare(ctx, total-started)
		started++
	}

	var lastErr error
	startNext()
	for failed < started {
		select {
		case <-shareUsed:
			startNext()
		case got := <-replies:
			if got.err == nil {
				if failed < got.attempt {
					got.overtaken = servers[:got.attempt%len(servers)]
				}
				return got
			}
			failed++
			if got.attempt == started-1 {
				lastErr = got.err
				startNext()
			}
		}
	}
	return reply{err: lastErr}
}

// afterShare returns a channel that receives after one of n equal parts of the time that is left. Without a deadline,
// it never does.
func afterShare(ctx context.Context, n int) <-chan time.Time {
	deadline, ok := ctx.Deadline()
	if !ok {
		return nil
	}
	return time.After(time.Until(deadline) / time.Duration(n))
}

// attempt makes the attempt with a number. The servers take turns.
func attempt(ctx context.Context, n int, servers []netip.AddrPort, ask askFunc) reply {
	to := servers[n%len(servers)]
	records, err := ask(ctx, to)
	if err != nil {
		err = fmt.Errorf("resolver %v: %w", to, err)
	}
	return reply{attempt: n, records: records, err: err}
}

// askServer asks over UDP, and over TCP if the response is truncated or may be a part.
func (r Resolver) askServer(ctx context.Context, to netip.AddrPort, q Query) ([]Record, error) {
	answer, err := q.over(ctx, udp, to)
	if err == nil && answer.Truncated {
		answer, err = q.over(ctx, tcp, to)
	} else if err == nil && r.Whole {
		answer, err = q.confirm(ctx, to, answer)
	}
	switch {
	case err != nil:
		return nil, timeoutError(ctx, err)
	case answer.Rcode != miekg.RcodeSuccess && answer.Rcode != miekg.RcodeNameError:
		return nil, fmt.Errorf("answered %s", CodeName(answer.Rcode))
	case answer.isReferral():
		return nil, errReferral
	case r.Whole && answer.isCut():
		return nil, errTooLong
	}
	return answer.Records, nil
}

// isReferral reports whether a response only points to other servers, and so says nothing about the name (RFC 2308, 2.2).
func (m Message) isReferral() bool {
	isEmpty := m.Rcode == miekg.RcodeSuccess && len(m.Records) == 0
	return isEmpty && !m.Authoritative && !m.RecursionAvailable
}

// timeoutError returns ErrSilent instead of an error that means that the time is up.
func timeoutError(ctx context.Context, err error) error {
	var waited net.Error
	switch {
	case errors.Is(ctx.Err(), context.Canceled):
		return context.Cause(ctx)
	case ctx.Err() != nil, errors.As(err, &waited) && waited.Timeout():
		return ErrSilent
	}
	return err
}

// over sends the query once, and waits for its response until ctx ends.
func (q Query) over(ctx context.Context, network transport, to netip.AddrPort) (Message, error) {
	conn, err := new(net.Dialer).DialContext(ctx, string(network), to.String())
	if err != nil {
		return Message{}, err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()

	if err := q.Send(conn); err != nil {
		return Message{}, err
	}
	for {
		data, err := Receive(conn)
		if err != nil {
			return Message{}, err
		}
		m, err := q.Read(data)
		switch {
		case network == udp && m.Truncated:
			// This comes before the errors, because even the question may be cut off.
			return m, nil
		case network == udp && errors.Is(err, ErrOther):
			continue
		case err != nil:
			return m, fmt.Errorf("answer: %w", err)
		}
		return m, nil
	}
}
