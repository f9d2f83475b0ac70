package database

import (
	"context"
	"time"

	"luavs/checks/check"
	"luavs/internal/textfmt"
)

// Besides a role, a lag and the result of the query, the text of a mocked reply can be one of these.
const (
	busyReply         = "busy"
	disconnectedReply = "disconnected"
)

// Simulate implements [check.Simulator]. The text of the reply is the role of the server, its lag, "disconnected" or
// "busy", or the value that the check evaluates.
func (c *client) Simulate(ctx context.Context, _ check.Target, a check.Reply) check.Result {
	r, err := a.Connect(ctx)
	if err == nil && c.set.TLS {
		err = c.tls.JudgeReply(r, a)
	}
	if err != nil {
		return r.Failed(err)
	}
	return resultOf(r, c.judgeReply(r, a.Text))
}

func (c *client) judgeReply(r *check.Run, text string) error {
	role := Role(text)
	isRole := role == Primary || role == Replica
	lag, isLag := c.lagInReply(text)
	// One reply serves all checks of a server, so the check of a write VIP must recognize the replica of a read VIP.
	seeksOnlyPrimary := c.set.Role == Primary && c.set.Query == ""
	knowsLag := c.set.MaxLag > 0 || seeksOnlyPrimary
	describesReplica := isLag || text == disconnectedReply
	isAboutLag := knowsLag && describesReplica
	switch {
	case text == "":
		return nil
	case c.set.needsRole() && isRole:
		return judgeRole(r, role, c.set.Role)
	case c.set.needsRole() && text == busyReply:
		return tooManyConnections{check.Faultf(check.Status, "too many connections")}
	case isAboutLag && c.set.Role == Primary:
		return judgeRole(r, Replica, Primary)
	case isAboutLag && isLag:
		return judgeLag(r, wholeReplica, lag, c.set.MaxLag)
	case isAboutLag:
		return notConnected(wholeReplica)
	case c.set.Query != "":
		v := &rowValidator{set: &c.set}
		v.add(row{{column: c.set.Column, text: text}})
		return v.conclude(r)
	case c.set.MaxLag > 0:
		return check.Faultf(check.Protocol, `%s, want a role, a lag such as "45s", or %q`, textfmt.Quote(text), disconnectedReply)
	case c.set.Role != AnyRole:
		return check.Faultf(check.Protocol, "role %s, want %s or %s", textfmt.Quote(text), Primary, Replica)
	}
	return nil
}

// lagInReply reads a duration such as "45s". A bare number means seconds only if it can mean nothing else.
func (c *client) lagInReply(text string) (lag time.Duration, isLag bool) {
	lag, isNumber := cell{text: text}.seconds()
	if isNumber {
		return lag, c.set.MaxLag > 0 && c.set.Query == ""
	}
	lag, err := time.ParseDuration(text)
	return lag, err == nil
}
