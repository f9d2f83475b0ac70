package stdlib

import (
	"context"
	"fmt"
	"net"
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/luaapi/bind/host"
)

// A stream is a connection with a buffer of received data.
type stream struct {
	*socket

	// conn is the raw connection of the socket, or the TLS connection on top of it.
	conn net.Conn

	secure bool // uses TLS
	input  ReceiveBuffer
}

// take reads until find succeeds. It fails after most bytes without a result.
func (s *stream) take(ctx context.Context, find Finder, most int, timeout time.Duration) (string, error) {
	host.SetProgress(ctx, s.received)
	done := s.limit(ctx, timeout)
	defer done()
	for {
		data, isDecided, err := s.input.Cut(find, most)
		if isDecided {
			return data, err
		}
		if err := s.fill(ctx, timeout); err != nil {
			if len(s.input.Data) > 0 {
				host.SetContact(ctx, check.Mismatched)
			}
			return "", err
		}
	}
}

// received describes the data in the buffer, for messages.
func (s *stream) received() string { return s.input.Progress(s.addr) }

// fill waits for more bytes.
func (s *stream) fill(ctx context.Context, timeout time.Duration) error {
	if s.input.End != nil {
		return s.endError()
	}
	if len(s.input.Data) == cap(s.input.Data) {
		s.input.Data = slices.Grow(s.input.Data, max(512, len(s.input.Data)))
	}
	n, err := s.conn.Read(s.input.Data[len(s.input.Data):min(cap(s.input.Data), MaxReceived+1)])
	check.TranscriptOf(ctx).Received(s.input.Data[len(s.input.Data) : len(s.input.Data)+n])
	s.input.Data = s.input.Data[:len(s.input.Data)+n]
	switch {
	case n > 0:
		s.input.HasResponded = true
	case err == nil:
	case host.IsTimeout(err) && !host.IsConnectionLost(err):
		return &host.Failure{Cause: check.Timeout, Reason: fmt.Sprintf("no answer within %v; %d bytes received%s", timeout, len(s.input.Data), s.input.Quote())}
	default:
		s.input.End = err
	}
	return nil
}

// endError returns why no more data will arrive.
func (s *stream) endError() error {
	if s.wasNeglected(s.input.End) {
		return errNeglected
	}
	return s.input.EndFailure()
}

func (s *stream) send(ctx context.Context, data []byte, timeout time.Duration) error {
	host.SetProgress(ctx, s.received)
	done := s.limit(ctx, timeout)
	defer done()
	check.TranscriptOf(ctx).Sent(data)
	_, err := s.conn.Write(data)
	if s.wasNeglected(err) {
		return errNeglected
	}
	return host.NetworkFailure(err, timeout)
}
