package checks

import (
	"context"
	"errors"
	"regexp"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/poller"
)

// TCP passes when a connection opens and the server responds as expected. The zero TCP only opens a connection.
type TCP struct {
	connect.Route                       // where to connect
	Proxy         connect.ProxyProtocol // the PROXY header, sent first
	Send          []byte                // sent after connecting
	Expect        []byte                // the response must contain this text
	ExpectMatch   *regexp.Regexp        // the response must match this
	Steps         []Step                // several exchanges, instead of Send and Expect

	// KeepsResponse makes a pass return the received text, up to the end of the last match, in [check.Result.Response].
	KeepsResponse bool
}

// Mistakes joins all that is wrong with the settings, each on a line of its own that begins with the name of the
// setting in a policy.
func (c TCP) Mistakes() error { return errors.Join(c.Route.Mistakes(), c.Proxy.Mistake()) }

// String returns the identity of the check.
func (c TCP) String() string {
	var id check.Identity
	id.Word("tcp")
	connect.AddRoute(&id, c.Route)
	id.Field("proxy_protocol", string(c.Proxy))
	id.Bytes("send", c.Send)
	id.Bytes("expect", c.Expect)
	id.Pattern("expect_match", c.ExpectMatch)
	addSteps(&id, c.Steps)
	id.Flag("function", c.KeepsResponse)
	return id.String()
}

// Check implements [Check].
func (c TCP) Check(ctx context.Context, t check.Target) check.Result {
	record := check.TranscriptOf(ctx)
	if record == nil {
		return poller.PollOnce(ctx, c, t)
	}
	record.Connecting(c.Route.Address(t))
	return poller.PollOnce(ctx, transcribedTCP{TCP: c, transcript: record}, t)
}

// transcribedTCP is a [TCP] whose steps appear in a transcript.
type transcribedTCP struct {
	TCP
	transcript *check.Transcript
}

func (c transcribedTCP) NewSession() poller.Session {
	session := c.TCP.NewSession()
	if steps, ok := session.(*stepsSession); ok {
		steps.transcript = c.transcript
	}
	return session
}

// NewSession implements [poller.Pollable].
func (c TCP) NewSession() poller.Session {
	if len(c.Steps) > 0 {
		return c.newStepsSession(c.Steps)
	}
	sendsNothing := c.Proxy == "" && len(c.Send) == 0
	if sendsNothing && c.needsNoResponse() {
		return poller.NewConnectOnly(c.Route)
	}
	step := Step{Send: c.Send, Expect: c.Expect, ExpectMatch: c.ExpectMatch}
	return c.newStepsSession([]Step{step})
}

// needsNoResponse reports whether the check can pass although the server sends nothing.
func (c TCP) needsNoResponse() bool {
	return len(c.Steps) == 0 && len(c.Expect) == 0 && c.ExpectMatch == nil
}

// Simulate implements [check.Simulator].
func (c TCP) Simulate(ctx context.Context, t check.Target, reply check.Reply) check.Result {
	isListening := reply.Reach == check.Answers || reply.Reach == check.Hangs
	if isListening && c.needsNoResponse() {
		// The server's kernel accepts the connection immediately, however slow the program is.
		reply = check.Reply{}
	}
	r, err := reply.Connect(ctx)
	if err != nil {
		return r.Failed(err)
	}
	return r.Result(judgeText(r, c, t, reply.Text))
}
