package checks

import (
	"context"
	"errors"
	"regexp"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/poller"
	"luavs/checks/transcript"
)

// TCP passes when a connection opens and the server responds as expected. The zero TCP
// only opens a connection.
type TCP struct {
	connect.Route                       // where to connect
	Proxy         connect.ProxyProtocol // the PROXY header, sent first
	Send          []byte                // sent after connecting
	Expect        []byte                // the response must contain this text
	ExpectMatch   *regexp.Regexp        // the response must match this
	Steps         []Step                // several exchanges, instead of Send and Expect
}

// Mistakes joins all that is wrong with the settings, each on a line of its own that
// begins with the name of the setting in a policy.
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
	return id.String()
}

// Check implements [Check].
func (c TCP) Check(ctx context.Context, t check.Target) check.Result {
	shown := transcript.From(ctx)
	if shown == nil {
		return poller.PollOnce(ctx, c, t)
	}
	shown.Connecting(c.Route.Address(t))
	return poller.PollOnce(ctx, transcribedTCP{c, shown}, t)
}

// transcribedTCP is a [TCP] whose steps appear in a transcript.
type transcribedTCP struct {
	TCP
	shown *transcript.Transcript
}

func (c transcribedTCP) NewSession() poller.Session {
	session := c.TCP.NewSession()
	if steps, ok := session.(*stepsSession); ok {
		steps.shown = c.shown
	}
	return session
}

// NewSession implements [poller.Pollable].
func (c TCP) NewSession() poller.Session {
	one := Step{Send: c.Send, Expect: c.Expect, ExpectMatch: c.ExpectMatch}
	switch {
	case len(c.Steps) > 0:
		return newStepsSession(c.Route, c.Proxy, c.Steps)
	case c.Proxy == "" && len(one.Send) == 0 && one.want().IsEmpty():
		return poller.NewConnectOnly(c.Route)
	}
	return newStepsSession(c.Route, c.Proxy, []Step{one})
}

// Simulate implements [check.Simulator].
func (c TCP) Simulate(ctx context.Context, t check.Target, a check.Reply) check.Result {
	if c.onlyConnects() && a.Reach <= check.Hangs {
		a = check.Reply{} // the server's kernel accepts the connection at once
	}
	r, err := a.Start(ctx)
	if err != nil {
		return r.Failed(err)
	}
	return r.Result(judgeText(r, c, t, a.Text))
}
