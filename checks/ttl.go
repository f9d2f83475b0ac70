package checks

import (
	"context"
	"time"

	"luavs/checks/check"
)

// TTL is a passive check: it connects to nothing and waits for reports about the
// server, from the server itself or another program. A server without a report for
// longer than Limit is down, as with Consul's TTL check.
//
// Its owner receives the reports and watches the time. [TTL.Check] returns Unknown.
type TTL struct {
	Name  string        // distinguishes several TTL checks of one server; may be empty
	Limit time.Duration // above zero
}

// String returns the identity of the check.
func (c TTL) String() string { return c.describe(new(check.Identity)) }

// Label returns the identity in the form for people; see [check.Identity.IsLabel].
func (c TTL) Label() string { return c.describe(&check.Identity{IsLabel: true}) }

func (c TTL) describe(id *check.Identity) string {
	id.Word("ttl")
	id.Duration("", c.Limit)
	id.Field("name", c.Name)
	return id.String()
}

// Awaits returns the name that reports must have, and the longest time between two of
// them.
func (c TTL) Awaits() (name string, limit time.Duration) { return c.Name, c.Limit }

// Check implements [Check].
func (c TTL) Check(context.Context, check.Target) check.Result {
	return check.Result{Cause: check.Local, Reason: "waits for a report"}
}
