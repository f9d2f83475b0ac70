package control

import (
	"cmp"
	"context"
	"time"

	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/ipvs"
)

// A roll job that is interrupted cannot end its drains. A server whose update may have begun then stays out, because its
// checks can pass in the middle of the update. Any other returns at once.

const interruptedByReload = "a reload or restart interrupted it"

// settleRoll ends or amends the drain of a roll that has not finished. Its end is nil if that is unknown.
func (l *loop) settleRoll(s *service, drain *override.Record, end *model.RunEnd) {
	if end == nil {
		end = &model.RunEnd{IsInterrupted: true}
		isStillDraining := s.adminStateOf(drain.Server).Out.IsZero() && s.mayHave(drain.Server)
		if isStillDraining {
			end.Untouched = drain.Server.Addr()
		}
	}
	switch {
	case end.Untouched == drain.Server.Addr():
		l.endCommand(s, override.KeyOf(drain), l.policyAuthor())
	case end.IsInterrupted:
		l.leaveOut(s, expiring(*drain), interruptedByReload)
	default:
		l.leaveOut(s, *drain, end.Failure)
	}
}

// ExpireRolls starts the timeout of the drains that no run is responsible for, such as those of a cancelled job.
// Package rolling calls it when a policy becomes active.
func (c *policyAPI) ExpireRolls(ctx context.Context, key ipvs.ServiceKey, job model.Owner) error {
	return c.command(ctx, key, func(l *loop, s *service) error {
		l.settleRuns(s)
		for _, r := range s.commands.Leftovers(job) {
			if r.For == 0 {
				l.settleRoll(s, r, nil)
			}
		}
		return nil
	})
}

// expireAbandonedRolls ends the drains that a dead director can no longer end.
func (e *Engine) expireAbandonedRolls(loops loopSet) error {
	if e.group.Load() == nil {
		return nil
	}
	for _, l := range loops {
		l.send(l.expireAbandonedRolls)
	}
	return nil
}

func (l *loop) expireAbandonedRolls() {
	for _, s := range l.services.declared {
		for _, drain := range l.sharedRuns(s).OverdueRolls(time.Now()) {
			overdue := *drain
			overdue.Grace = 0 // The roll's timeout has already passed.
			l.leaveOut(s, expiring(overdue), "its director cannot be reached")
			l.changes.add(s, rotationChanged)
		}
	}
}

// expiring returns a drain that ends after the timeout of its roll, which is its grace.
func expiring(drain override.Record) override.Record {
	// Zero would mean never.
	drain.For = max(time.Since(drain.Since)+drain.Grace, time.Nanosecond)
	// The old deadline would cut off the clients that the server gets as a last resort; see admin_state_waiver.go.
	drain.Deadline = 0
	return drain
}

// leaveOut flags a drain as interrupted, which raises the problem roll-stopped. The first cause is kept.
func (l *loop) leaveOut(s *service, drain override.Record, cause string) {
	drain.RollStopped = cmp.Or(drain.RollStopped, cause)
	drain.Run = model.RunRecord{}
	s.commands.Amend(drain)
	s.commands.NoteInterruption(override.KeyOf(&drain))
	l.follow(s, override.KeyOf(&drain))
}
