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
)

// maxDatagram is the largest payload of UDP over IPv4.
const maxDatagram = 65507

// errUnsent means that the time was up before the datagram could leave. The kernel would report the host as unreachable
// only after three seconds, which is longer than most checks wait.
var errUnsent = errors.New("not sent: the host or its gateway does not answer ARP or neighbour discovery")

// UDP sends one datagram and evaluates the first datagram that comes back from the same address.
//
// If the settings need no response it passes unless the kernel reports the port or the host as unreachable. It waits
// for such a report until its time is up, and fails if the datagram has not even left by then.
type UDP struct {
	connect.Route

	// Send is the datagram, which may be empty.
	Send []byte

	// Reply requires a response, with any content. Each of the following fields implies it.
	Reply bool

	// The response must contain Expect, a match of ExpectMatch, and ExpectHex.
	Expect      []byte
	ExpectMatch *regexp.Regexp
	ExpectHex   check.Hex

	// The length of the response in bytes must be within these bounds. A MaxLength of 0 means no limit.
	MinLength int
	MaxLength int

	// KeepsResponse makes a pass return the datagram in [check.Result.Response].
	KeepsResponse bool
}

// Mistakes joins all that is wrong with the settings, each on a line of its own that begins with the name of the
// setting in a policy.
func (c UDP) Mistakes() error {
	return errors.Join(
		c.Route.Mistakes(),
		check.MistakeUnless(len(c.Send) <= maxDatagram, "send",
			"%d bytes do not fit in a datagram; the limit is %d", len(c.Send), maxDatagram),
		check.BadValueUnless(c.MinLength >= 0 && c.MinLength <= maxDatagram, "min_length", c.MinLength,
			"want 0 to %d bytes", maxDatagram),
		check.BadValueUnless(c.MaxLength >= 0 && c.MaxLength <= maxDatagram, "max_length", c.MaxLength,
			"want 0 to %d bytes", maxDatagram),
		check.BadValueUnless(c.MaxLength == 0 || c.MinLength <= c.MaxLength, "max_length", c.MaxLength,
			"is below min_length %d", c.MinLength),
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
	id.Flag("function", c.KeepsResponse)
	return id.String()
}

// Check implements [Check].
func (c UDP) Check(ctx context.Context, t check.Target) check.Result {
	r := check.Start(ctx)
	response, err := c.exchange(r, t)
	return c.result(r, response, err)
}

// result evaluates a response, or the error that came instead.
func (c UDP) result(r *check.Run, response []byte, err error) check.Result {
	if errors.Is(err, errUnsent) {
		return check.Result{Outcome: check.Fail, Cause: check.Unreachable, Reason: err.Error()}
	}
	if !c.needsReply() && timedOut(r, err) {
		return passWithoutReply(r)
	}
	if err == nil {
		err = c.judge(r, response)
	}
	return r.Result(err)
}

func passWithoutReply(r *check.Run) check.Result {
	r.AddStep("not rejected")
	pass := r.Passed()
	pass.NoReply = true
	return pass
}

// exchange sends the datagram and returns the response.
func (c UDP) exchange(r *check.Run, t check.Target) ([]byte, error) {
	record := check.TranscriptOf(r.Context)
	record.Connecting(c.Route.Address(t))
	socket, err := openDatagrams(r, c.Route, c.Route.Address(t), unix.SOCK_DGRAM, 0)
	if err != nil {
		return nil, err
	}
	defer socket.close()
	if err := socket.send(c.Send); err != nil {
		return nil, err
	}
	r.AddStep("%d bytes sent", len(c.Send))
	record.Sent(c.Send)
	response, err := socket.receive()
	record.Received(response)
	wouldPass := !c.needsReply() && timedOut(r, err)
	if wouldPass && socket.hasUnsent() {
		return nil, errUnsent
	}
	return response, err
}

func (c UDP) needsReply() bool {
	limitsLength := c.MinLength > 0 || c.MaxLength > 0
	return c.Reply || c.KeepsResponse || limitsLength || !c.want().IsEmpty()
}

func (c UDP) want() check.Want {
	return check.Want{Text: c.Expect, Pattern: c.ExpectMatch, Hex: c.ExpectHex}
}

// judge evaluates the length and the content of a response.
func (c UDP) judge(r *check.Run, response []byte) error {
	isTooShort := len(response) < c.MinLength
	isTooLong := c.MaxLength > 0 && len(response) > c.MaxLength
	if isTooShort || isTooLong {
		return check.Faultf(check.Body, "answer: %d bytes, want %s", len(response), c.describeLengths())
	}
	if !c.want().MetBy(response) {
		// A datagram is read whole, so even the largest must not be described as cut off.
		const limit = maxDatagram + 1
		return check.Faultf(check.Body, "%s", describeMismatch(c.want(), response, limit))
	}
	r.AddStep("answer of %d bytes", len(response))
	if c.KeepsResponse {
		r.Response = &check.Response{Body: string(response)}
	}
	return nil
}

func (c UDP) describeLengths() string {
	switch {
	case c.MaxLength == 0:
		return fmt.Sprintf("%d or more", c.MinLength)
	case c.MinLength == 0:
		return fmt.Sprintf("at most %d", c.MaxLength)
	}
	return fmt.Sprintf("%d to %d", c.MinLength, c.MaxLength)
}

// timedOut reports whether err means that the time of the run is up, and not that LuaVS canceled it.
func timedOut(r *check.Run, err error) bool {
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		return false
	}
	<-r.Context.Done()
	return errors.Is(r.Context.Err(), context.DeadlineExceeded)
}

// Simulate implements [check.Simulator]. A dead server always fails, like one that the network reports as unreachable.
func (c UDP) Simulate(ctx context.Context, _ check.Target, reply check.Reply) check.Result {
	r, err := reply.Start(ctx)
	isSilent := reply.Reach != check.Dead && errors.Is(err, context.DeadlineExceeded)
	if isSilent && !c.needsReply() {
		return passWithoutReply(r)
	}
	if err == nil && reply.Text == "" {
		return r.Result(nil)
	}
	return c.result(r, []byte(reply.Text), err)
}
