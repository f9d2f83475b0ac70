package alertlib

import (
	"time"

	"luavs/engine/ha/leadership"
)

// warmUp is how long a director needs for its figures after it has started or taken over. The kernel averages its rates
// over several seconds, and the engine reads them only now and then.
const warmUp = 30 * time.Second

// A role is the part that this director has in an alert.
type role uint8

const (
	// A follower shows what the director in charge has decided. Every director starts as one.
	follower role = iota

	// The leader is the director in charge.
	leader

	// A standIn knows of no director in charge. If that lasts, it opens alerts, because a duplicate page is better than
	// none. It may see no traffic, so it resolves only its own.
	standIn
)

var roleByLocation = map[leadership.Location]role{
	leadership.Here:      leader,
	leadership.Elsewhere: follower,
	leadership.Unknown:   standIn,
}

// A progress is what this director knows of an alert. A reload passes it on.
type progress struct {
	status status

	// isInherited is true if the status began before this director had its present role, or on another director.
	isInherited bool

	role      role
	roleSince time.Time

	// lastRun is when the last completed run of the function began. It is zero if there was none in this role, or
	// if an edit has outdated it.
	lastRun time.Time

	// hasIgnoredFalse is true if that run returned false, and [progress.refute] did not believe it.
	hasIgnoredFalse bool
}

func (p *progress) assume(r role, now time.Time) {
	if r != p.role {
		*p = progress{status: p.status, isInherited: true, role: r, roleSince: now}
	}
}

func (p *progress) adopt(s status) {
	if !s.Since.Equal(p.status.Since) || !s.isSamePhase(p.status) {
		p.status = s
		p.isInherited = true
	}
}

func (p *progress) isWarm(now time.Time) bool { return now.Sub(p.roleSince) >= warmUp }

// decides reports whether this director runs the function.
func (p *progress) decides(now time.Time) bool {
	if p.role == standIn {
		return p.isWarm(now)
	}
	return p.role == leader
}

// isAuthority reports whether this director overrules the others: it then has their records and its own figures.
func (p *progress) isAuthority(now time.Time) bool { return p.role == leader && p.isWarm(now) }

// isDue reports whether the clock has reached another multiple of the interval since the last run. Counting from the
// run itself would let each late tick delay all further runs. A run whose false was ignored is repeated as soon as it
// would count, because the next regular one may be a day away.
func (p *progress) isDue(interval time.Duration, now time.Time) bool {
	isNextInterval := !now.Truncate(interval).Equal(p.lastRun.Truncate(interval))
	mustRepeat := p.hasIgnoredFalse && p.status.isActive() && p.isAuthority(now)
	isWanted := isNextInterval || mustRepeat
	return p.decides(now) && isWanted
}

// noteEdit makes a pending or firing alert due, because the edit may have corrected its function.
func (p *progress) noteEdit() {
	if p.status.isActive() {
		p.lastRun = time.Time{}
	}
}

// confirm applies the result true. The id is used only if that begins the wait.
func (p *progress) confirm(id, text string, wait time.Duration, now time.Time) {
	if !p.status.isActive() {
		p.status = status{Since: now, ID: id}
		p.isInherited = false
	}
	if p.status.Since.After(now) {
		// The clock was set back, or that of another director is ahead.
		p.status.Since = now
	}
	p.status.Text = text
	p.status.IsFiring = p.status.IsFiring || now.Sub(p.status.Since) >= wait
}

// refute applies the result false, unless that may come from figures that this director does not have yet.
func (p *progress) refute(now time.Time) {
	if p.isInherited && !p.isAuthority(now) {
		p.hasIgnoredFalse = true
		return
	}
	p.status = status{}
}
