package evidence

import (
	"time"

	"luavs/checks/check"
	"luavs/engine/model/reason"
)

// Isolation says when the director has been cut off from its servers, as far as package monitor has detected that. It
// is zero for a check that does not depend on the network.
type Isolation struct {
	// IsHolding is true while the director is isolated, for at most [model.Isolation.Hold].
	IsHolding bool

	// RestoredAt is when a reply last ended a hold, or zero if none has.
	RestoredAt time.Time
}

// ignoreInIsolation ignores a failure without a reply during the hold, and also if its run began before the reply that
// ended the hold. It says nothing about the server, which should still be in rotation when the network returns.
func ignoreInIsolation(r *Run) {
	wasCutOff := r.Isolation.IsHolding || r.StartedAt.Before(r.Isolation.RestoredAt)
	r.IsIgnored = wasCutOff && r.Result.Outcome == check.Fail && ReplyOf(r.Result) != Replied
}

func explainIsolation(r Run) reason.Reason {
	if r.IsIgnored {
		return reason.Isolated
	}
	return reason.None
}

// A Reply is what a result says about the network between the director and a server.
type Reply uint8

const (
	// Inconclusive covers errors on the director, and checks that do not reveal whether the server replied, such as
	// external programs.
	Inconclusive Reply = iota

	// NoReply means that the check needed a reply, and failed for lack of one.
	NoReply

	// Replied covers any reply. Even a refused connection proves that the network works.
	Replied

	// SilentAfterReply means that the server has responded, and that the check's evaluator has then waited in vain.
	// That is no sign of a lost network, but may be the effect of one. A result alone does not show it.
	SilentAfterReply
)

// ReplyOf classifies a result. A cause that it does not know is inconclusive, and so cannot end isolation.
func ReplyOf(result check.Result) Reply {
	// Result.NoReply marks a pass that needed no reply, as of a UDP check. Silence is normal for such a check.
	passedWithoutReply := result.NoReply
	if passedWithoutReply || result.Killed || result.Outcome == check.Unknown {
		return Inconclusive
	}
	if IsPassing(result.Outcome) {
		return Replied
	}

	switch result.Cause {
	case check.Timeout, check.Unreachable:
		return NoReply
	case check.Refused, check.TLS, check.Protocol, check.Status, check.Header, check.Body:
		return Replied
	}
	return Inconclusive
}
