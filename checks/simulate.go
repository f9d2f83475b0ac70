package checks

import (
	"context"
	"io"
	"slices"
	"strings"

	"luavs/checks/check"
	"luavs/checks/poller"
)

// Simulate runs the simulation of a check. One that is no [check.Simulator] passes if the server answers.
func Simulate(ctx context.Context, c check.Check, t check.Target, reply check.Reply) check.Result {
	if simulator, ok := c.(check.Simulator); ok {
		return simulator.Simulate(ctx, t, reply)
	}
	r, err := reply.Connect(ctx)
	return r.Result(err)
}

// judgeText runs a check against a simulated server that sends text, whatever it receives.
func judgeText(r *check.Run, c TCP, t check.Target, text string) error {
	if text == "" || c.needsNoResponse() {
		return nil
	}
	// The text is all responses at once, so no step may discard those of the next ones.
	c.Steps = slices.Clone(c.Steps)
	for i := range c.Steps {
		c.Steps[i].DiscardRest = false
	}
	session := c.NewSession()
	defer session.Free()
	server := simulatedConn{Reader: strings.NewReader(text), Writer: io.Discard}
	return poller.RunSession(r, server, session, t.Addr)
}

type simulatedConn struct {
	io.Reader
	io.Writer
}
