package dns

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/net/dns/dnsmessage"
)

// attempts is how often each server is asked over UDP, which may lose the query or the
// response.
const attempts = 2

// ErrSilent means that a server did not respond in time.
var ErrSilent = errors.New("no answer")

// A reply is the outcome of one attempt.
type reply struct {
	attempt int
	records []dnsmessage.Resource
	err     error
}

// exchange asks one server after another until one responds, and returns the records of its
// answer section. There are none for a name that does not exist. The next attempt starts when the
// latest has failed or used its share of the time that ctx leaves, but a late response still counts.
// The error is that of the last attempt.
func (r Resolver) exchange(ctx context.Context, q Query) ([]dnsmessage.Resource, error) {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	total := attempts * len(r.Servers)
	replies := make(chan reply, total)
	var started, failed int
	var shareUsed <-chan time.Time
	startNext := func() {
		isTooLateToRetry := started > 0 && ctx.Err() != nil
		if started == total || isTooLateToRetry {
			return
		}
		attempt := started
		running.Go(func() { replies <- r.attempt(ctx, attempt, q) })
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
				return got.records, nil
			}
			failed++
			if got.attempt == started-1 {
				lastErr = got.err
				startNext()
			}
		}
	}
	return nil, lastErr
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
func (r Resolver) attempt(ctx context.Context, n int, q Query) reply {
	to := r.Servers[n%len(r.Servers)]
	records, err := r.askServer(ctx, to, q)
	if err != nil {
		err = fmt.Errorf("resolver %v: %w", to, err)
	}
	return reply{n, records, err}
}

// askServer asks over UDP, and over TCP if the response is truncated or may be a part.
func (r Resolver) askServer(ctx context.Context, to netip.AddrPort, q Query) ([]dnsmessage.Resource, error) {
	wire, err := q.Wire()
	if err != nil {
		return nil, err
	}
	answer, err := q.overUDP(ctx, to, wire)
	if err == nil && answer.Truncated {
		answer, err = q.overTCP(ctx, to, wire)
	} else if err == nil && r.Whole {
		answer, err = q.confirm(ctx, to, wire, answer)
	}
	switch {
	case err != nil:
		return nil, timeoutError(ctx, err)
	case answer.RCode != dnsmessage.RCodeSuccess && answer.RCode != dnsmessage.RCodeNameError:
		return nil, fmt.Errorf("answered %s", CodeName(answer.RCode))
	case r.Whole:
		return readWhole(answer)
	}
	return readRecords(answer)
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

func readRecords(m Message) (found []dnsmessage.Resource, err error) {
	for r, err := range m.Records() {
		if err != nil {
			return nil, fmt.Errorf("answer: %w", err)
		}
		found = append(found, r)
	}
	return found, nil
}

// dial opens a connection that ends with ctx.
func dial(ctx context.Context, network string, to netip.AddrPort) (net.Conn, func(), error) {
	var d net.Dialer
	conn, err := d.DialContext(ctx, network, to.String())
	if err != nil {
		return nil, nil, err
	}
	stop := context.AfterFunc(ctx, func() { conn.SetDeadline(time.Unix(1, 0)) })
	return conn, func() { stop(); conn.Close() }, nil
}

func (q Query) overUDP(ctx context.Context, to netip.AddrPort, wire []byte) (m Message, err error) {
	conn, closeConn, err := dial(ctx, "udp", to)
	if err != nil {
		return m, err
	}
	defer closeConn()
	if _, err := conn.Write(wire); err != nil {
		return m, err
	}
	for data := make([]byte, 64<<10); ; {
		n, err := conn.Read(data)
		if err != nil {
			return m, err
		}
		m, err = q.Read(data[:n])
		if m.Truncated {
			// This comes before the errors, because even the question may be cut off.
			return m, nil
		}
		if !errors.Is(err, ErrOther) {
			return m, err
		}
	}
}

func (q Query) overTCP(ctx context.Context, to netip.AddrPort, wire []byte) (m Message, err error) {
	conn, closeConn, err := dial(ctx, "tcp", to)
	if err != nil {
		return m, err
	}
	defer closeConn()
	if err := Send(conn, wire); err != nil {
		return m, err
	}
	data, err := Receive(conn)
	if err != nil {
		return m, err
	}
	return q.Read(data)
}
