package checks

import (
	"context"
	"fmt"
	"net/netip"
	"regexp"
	"strconv"

	"luavs/checks/check"
	"luavs/internal/textfmt"
)

// NoMax is the [Process.Max] that allows any number of processes.
const NoMax = -1

// Process counts processes on the director, except zombies. It reads only those files in /proc that need no privileges.
// Results never quote a command line, which may contain a password.
type Process struct {
	// A process counts if Match matches its command line, with spaces between the arguments. If Match is nil, it counts
	// if it has the Name.
	Name  string
	Match *regexp.Regexp

	// The check passes if the count is within these bounds. Max may be [NoMax].
	Min, Max int
}

// String returns the identity of the check.
func (c Process) String() string {
	var id check.Identity
	id.Word("process")
	if c.Match != nil {
		id.Word("matching")
		id.Word(c.Match.String())
	} else {
		id.Word(c.Name)
	}
	switch {
	case c.Max != NoMax:
		id.Field("count", fmt.Sprintf("%d-%d", c.Min, c.Max))
	case c.Min != 1:
		id.Field("count", fmt.Sprintf("%d+", c.Min))
	}
	return id.String()
}

// Asks returns the director's own address, whatever the server, so that all servers share one run.
func (Process) Asks(netip.AddrPort) netip.AddrPort { return ThisHost() }

// ThisHost returns the target of checks that test the director itself. It has no port.
func ThisHost() netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), 0)
}

// Check implements [Check].
func (c Process) Check(ctx context.Context, _ check.Target) check.Result {
	n, err := c.count(ctx)
	switch {
	case ctx.Err() != nil:
		r := check.Start(ctx)
		r.AddStep("reading /proc")
		return r.Stopped()
	case err != nil:
		return check.FailResult(check.Local, "cannot list processes: %v", err)
	}
	return c.evaluate(n)
}

// Simulate implements [check.Simulator]. The text of a reply is the number of processes.
func (c Process) Simulate(ctx context.Context, _ check.Target, reply check.Reply) check.Result {
	if reply.Reach == check.Refuses || reply.Reach == check.Dead {
		return c.evaluate(0)
	}
	r, err := reply.Start(ctx)
	if err != nil {
		return r.Failed(err)
	}
	if reply.Text == "" {
		return c.evaluate(c.Min)
	}
	n, err := strconv.Atoi(reply.Text)
	if err != nil {
		return check.FailResult(check.Local, "the test answers %s, want a number of processes", textfmt.Quote(reply.Text))
	}
	return c.evaluate(n)
}

// evaluate returns the result for a number of processes.
func (c Process) evaluate(n int) check.Result {
	found := fmt.Sprintf("%d processes", n)
	if n == 1 {
		found = "1 process"
	}
	if c.Match != nil {
		found += " matching " + c.Match.String()
	} else {
		found += " named " + c.Name
	}
	switch {
	case n < c.Min:
		return check.FailResult(check.Verdict, "%s, want at least %d", found, c.Min)
	case n > c.Max && c.Max != NoMax:
		return check.FailResult(check.Verdict, "%s, want at most %d", found, c.Max)
	}
	return check.PassResult("%s", found)
}
