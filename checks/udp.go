package checks

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"

	"golang.org/x/sys/unix"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/transcript"
)

// maxDatagram is the largest payload of UDP over IPv4.
const maxDatagram = 65507

// UDP sends one datagram and judges the first datagram that comes back from the same
// address.
//
// If the settings need no response it passes unless the kernel reports the port or the
// host as unreachable. It waits for such a report until its time is up.
type UDP struct {
	connect.Route                // where to send
	Send          []byte         // the datagram, which may be empty
	Reply         bool           // a response is needed, with any content; the fields below need one too
	Expect        []byte         // the response must contain this text,
	ExpectMatch   *regexp.Regexp // match this,
	ExpectHex     check.Hex      // contain these bytes,
	MinLength     int            // have at least this many bytes
	MaxLength     int            // and at most this many; 0 for no limit
}

// Mistakes joins all that is wrong with the settings, each on a line of its own that
// begins with the name of the setting in a policy.
func (c UDP) Mistakes() error {
	return errors.Join(
		c.Route.Mistakes(),
		check.MistakeUnless(len(c.Send) <= maxDatagram, "send: %d bytes do not fit in a datagram; the limit is %d", len(c.Send), maxDatagram),
		check.MistakeUnless(c.MinLength >= 0 && c.MinLength <= maxDatagram, "min_length %d: want 0 to %d bytes", c.MinLength, maxDatagram),
		check.MistakeUnless(c.MaxLength >= 0 && c.MaxLength <= maxDatagram, "max_length %d: want 0 to %d bytes", c.MaxLength, maxDatagram),
		check.MistakeUnless(c.MaxLength == 0 || c.MinLength <= c.MaxLength, "max_length %d: is below min_length %d", c.MaxLength, c.MinLength),
	)
}

// String returns the identity of the check.
func (c UDP) String() string {
	var id check.Identity
	id.Word("udp")
	connect.AddRoute(&id, c.Route)
	id.Bytes("send", c.Send)
	id.Flag("reply", c.Reply)
	id.Bytes("expect", c.Expect)
	id.Pattern("expect_match", c.ExpectMatch)
	id.Field("expect_hex", c.ExpectHex.String())
	id.Number("min_length", c.MinLength, 0)
	id.Number("max_length", c.MaxLength, 0)
	return id.String()
}

// Check implements [Check].
func (c UDP) Check(ctx context.Context, t check.Target) check.Result {
	r := check.Start(ctx)
	answer, err := c.ask(r, t)
	return c.result(r, answer, err)
}

func (c UDP) result(r *check.Run, answer []byte, err error) check.Result {
	if !c.needsReply() && timedOut(r, err) {
		r.AddStep("not rejected")
		pass := r.Passed()
		pass.NoReply = true
		return pass
	}
	if err == nil {
		err = c.judge(r, answer)
	}
	return r.Result(err)
}

// ask sends the datagram and returns the answer.
func (c UDP) ask(r *check.Run, t check.Target) ([]byte, error) {
	shown := transcript.From(r.Context)
	shown.Connecting(c.Route.Address(t))
	s, closeConn, err := openDatagrams(r, c.Route, c.Route.Address(t), unix.SOCK_DGRAM, 0)
	if err != nil {
		return nil, err
	}
	defer closeConn()
	if err := s.send(c.Send); err != nil {
		return nil, err
	}
	r.AddStep("%d bytes sent", len(c.Send))
	shown.Sent(c.Send)
	answer, err := s.receive()
	shown.Received(answer)
	return answer, err
}

func (c UDP) needsReply() bool {
	return c.Reply || len(c.Expect) > 0 || c.ExpectMatch != nil || c.ExpectHex.String() != "" || c.MinLength > 0 || c.MaxLength > 0
}

// judge judges a complete response.
func (c UDP) judge(r *check.Run, answer []byte) error {
	if n := len(answer); n < c.MinLength || c.MaxLength > 0 && n > c.MaxLength {
		return check.Faultf(check.Body, "answer: %d bytes, want %s", n, c.lengths())
	}
	if w := (check.Want{Text: c.Expect, Pattern: c.ExpectMatch, Hex: c.ExpectHex}); !w.MetBy(answer) {
		return check.Faultf(check.Body, "%s", describeMismatch(w, answer, maxDatagram+1))
	}
	r.AddStep("answer of %d bytes", len(answer))
	return nil
}

func (c UDP) lengths() string {
	switch {
	case c.MaxLength == 0:
		return fmt.Sprintf("%d or more", c.MinLength)
	case c.MinLength == 0:
		return fmt.Sprintf("at most %d", c.MaxLength)
	}
	return fmt.Sprintf("%d to %d", c.MinLength, c.MaxLength)
}

// timedOut reports whether err means that the time of the run is up, and not that LuaVS
// canceled it.
func timedOut(r *check.Run, err error) bool {
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		return false
	}
	<-r.Context.Done()
	return errors.Is(r.Context.Err(), context.DeadlineExceeded)
}

// Simulate implements [check.Simulator].
func (c UDP) Simulate(ctx context.Context, _ check.Target, a check.Reply) check.Result {
	r, err := a.Start(ctx)
	if err == nil && a.Text == "" {
		return r.Result(nil)
	}
	return c.result(r, []byte(a.Text), err)
}
