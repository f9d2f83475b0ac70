package simulation

import (
	"slices"
	"time"
)

// A full server cannot name its role. The manual therefore says that a full primary counts as the primary until a
// standby says that it has been promoted, and that a server gets no clients unless it was seen as the primary before
// it was full.

// roleHistory says what the directors can know of the roles.
type roleHistory struct {
	formerPrimaries []server
	switchedAt      time.Time

	// unseenUntil is the last time at which a director may have known nothing of some server.
	unseenUntil time.Time

	// healthyFrom is when each full server had become healthy.
	healthyFrom [spare + 1]time.Time
}

// noteRoles is called before a step takes effect.
func (w *world) noteRoles(s step) {
	h := &w.roles
	switch s.action {
	case switchover:
		h.formerPrimaries = append(h.formerPrimaries, w.primary)
		h.switchedAt = time.Now()
	case serverFills:
		if c, since := w.conditionOf(s.server); c == healthy {
			h.healthyFrom[s.server] = since
		}
	case start, reboot, loseState, restorePolicy, deleteServer, addSpare, registryOmits, registryBlinks, registryRecovers:
		h.unseenUntil = time.Now()
	case restart, crash:
		if !slices.Contains(w.running(), w.directors[s.director]) {
			h.unseenUntil = time.Now()
		}
	}
}

// isPrimaryHidden reports whether full servers may keep a director from knowing the primary.
func (w *world) isPrimaryHidden(d *director, rotation []server) bool {
	h := &w.roles
	isFullFormerPrimary := func(n server) bool { return w.is(n, full) && slices.Contains(h.formerPrimaries, n) }
	if !w.site.isDatabase || len(those(rotation, isFullFormerPrimary)) < len(rotation) {
		return false
	}

	c, since := w.conditionOf(w.primary)
	if c == full && !isLongAfter(since, h.healthyFrom[w.primary], h.switchedAt, h.unseenUntil) {
		return true
	}
	hasSeenPromotion := c == healthy && d.lists(w.primary) && isLongAfter(h.switchedAt, since, h.unseenUntil)
	return len(rotation) > 0 && !hasSeenPromotion
}

// isLongAfter reports whether the directors had time to notice some events before t.
func isLongAfter(t time.Time, events ...time.Time) bool {
	return t.Sub(slices.MaxFunc(events, time.Time.Compare)) >= noticeTime
}
