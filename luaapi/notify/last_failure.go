package notify

import (
	"errors"
	"fmt"

	"luavs/checks"
	"luavs/luaapi/vm"
)

// A notifier that has failed is a problem until it has delivered a message or a test, even if it has nothing left to send. The
// reason is saved, because neither a reload nor a restart proves that it works.

// ID identifies the notifier among those of all policies. It is the same in each process that loads the policy.
func (n *Notifier) ID() string { return n.job() }

// NoteTest records that another process has delivered a test with this notifier. The next run ends its problem, and
// retries what is undelivered. It does not block.
func (n *Notifier) NoteTest() { n.wasTested.Store(true) }

// acceptTest forgets the last failure if a test has been delivered since the last run.
func (n *Notifier) acceptTest() error {
	wasTested := n.wasTested.Swap(false)
	if !wasTested {
		return nil
	}
	n.retries.hurry()
	return n.setLastFailure("")
}

// noteOutcome updates the last failure after a delivery.
func (n *Notifier) noteOutcome(d *delivery) error {
	switch {
	case errors.Is(d.failure, vm.ErrCanceled), errors.Is(d.failure, vm.ErrClosed): // the policy was replaced
	case d.failure != nil:
		return n.setLastFailure(d.failure.Error())
	case d.rejection != nil:
		return n.setLastFailure(d.rejection.Error())
	case d.delivered:
		return n.setLastFailure("")
	}
	return nil
}

// failure returns why the notifier is a problem, or nil.
func (n *Notifier) failure() error {
	last := n.loadLastFailure()
	switch {
	case n.retries.err != nil:
		return n.retries.err
	case last == "":
		return nil
	case !n.rejections.retryAt.IsZero():
		return fmt.Errorf("%s; will retry", last)
	}
	return fmt.Errorf("%s; this remains a problem until a message or a test is delivered", last)
}

func (n *Notifier) loadLastFailure() string {
	if n.lastFailure == nil {
		n.lastFailure = new(string)
		n.load(n.ownKey("failure"), n.lastFailure)
	}
	return *n.lastFailure
}

func (n *Notifier) setLastFailure(reason string) error {
	reason = checks.Printable(reason, maxSummary)
	if reason == n.loadLastFailure() {
		return nil
	}
	n.lastFailure = &reason
	return n.save(n.ownKey("failure"), reason, reason == "")
}
