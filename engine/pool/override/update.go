package override

import (
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
)

// Servers says which servers a virtual server has.
type Servers struct {
	// Find returns nil if there is no server with the address.
	Find func(netip.AddrPort) *server.Server

	// Incomplete is true until every source has run once.
	Incomplete bool

	// areGone is true if the virtual server itself has been removed, so that no command applies.
	areGone bool
}

// A Cause says why a command has changed without anybody on this director asking for that.
type Cause int

const (
	// Received means that another director has issued or ended it.
	Received Cause = iota
	// Restated means that another director has it with the same effect, but other details.
	Restated
	// Expired means that its time is over.
	Expired
	// Invalidated means that its server is gone, or is declared differently.
	Invalidated
	// Ignored means that another director has issued it for a server that is missing here, or declared differently.
	Ignored
)

// A Change is a result of [Service.Update].
type Change struct {
	Key
	Cause Cause

	// Before is the command that applied until now, or nil.
	Before *Record
	// After is the new command. For the end of one, it only says who has ended it and why.
	After model.Override
}

// An update is one call of [Service.Update].
type update struct {
	*Service
	servers Servers
	now     time.Time
	changes []Change

	// others is nil if this director shares nothing.
	others *topic
}

// Update reconciles the commands with other directors, and ends those that have expired or no longer apply. It returns
// the changes in their order. A command may be for a server that an earlier change adds.
func (sc *Service) Update(servers Servers, now time.Time) []Change {
	u := update{Service: sc, servers: servers, now: now, others: sc.shared()}
	if u.others == nil {
		sc.isShared = false
		u.endOutdated()
		return u.changes
	}

	// The revisions are read first, so that Drained never reports a later command than the loop has followed.
	sc.merged = u.others.records.Revisions(u.others.name)
	for _, k := range u.allKeys() {
		u.merge(k)
	}
	sc.isShared = true
	u.endOutdated()
	return u.changes
}

// EndAtRemoval ends the commands for a removed server that [Servers.Find] still finds, except those that wait for its
// return.
func (sc *Service) EndAtRemoval(addr netip.AddrPort, now time.Time) {
	u := update{Service: sc, now: now, others: sc.shared()}
	for _, r := range slices.Clone(sc.recordsOf(addr)) {
		if isActive(r) && !isAbsent(r) {
			u.invalidate(r)
		}
	}
}

func (u *update) endOutdated() {
	for _, r := range slices.Clone(u.records) {
		switch {
		case r.Idle:
		case hasExpired(r, u.now):
			u.expire(r)
		case !u.appliesHere(r) && !u.mayApplyLater(r):
			u.invalidate(r)
		}
	}
}

// expire ends a command by this director's clock, so that expiry depends on no other director. If the command is older
// than this process, a wrong wall clock may have shortened it, so the others decide; see [update.mergeExpiry].
func (u *update) expire(r *Record) {
	end := expiryOf(r)
	u.change(KeyOf(r), nil, Expired, end.Override)
	switch {
	case u.others == nil:
	case r.Since.Before(u.store.started):
		u.others.write(KeyOf(r), automatic, invalidationOf(r))
	default:
		u.others.write(KeyOf(r), automatic, end)
	}
}

func hasExpired(r *Record, now time.Time) bool { return r.For != 0 && !r.Expires().After(now) }

// invalidate ends a command on this director only; see [update.mergeInvalidation].
func (u *update) invalidate(r *Record) {
	k := KeyOf(r)
	u.change(k, nil, Invalidated, model.Override{})
	if u.others != nil {
		u.set(k, idle(*r))
		u.others.write(k, automatic, invalidationOf(r))
	}
}

func idle(r Record) *Record {
	r.Idle, r.Absence = true, model.Absence{}
	return &r
}

func (u *update) change(k Key, next *Record, cause Cause, after model.Override) {
	u.changes = append(u.changes, Change{Key: k, Cause: cause, Before: u.Get(k), After: after})
	u.set(k, next)
}

// appliesHere reports whether a command is for a server as this director has it, or is about to add it.
func (u *update) appliesHere(r *Record) bool {
	if u.servers.areGone {
		return false
	}
	if r.Server == AllServers {
		return KeyOf(r).Owner.Kind() == model.OwnerClosure
	}
	srv := u.servers.Find(r.Server)
	if srv != nil && srv.Removed() {
		// A sticky server may drain for longer than its commands wait for its return.
		hasWaitedTooLong := isAbsent(r) && u.now.Sub(r.Absence.Since) >= maxAbsence
		return !hasWaitedTooLong && matchesDeclaredWeight(r, srv.Declared().Destination.Weight)
	}
	if srv != nil && srv.Origin() != model.OriginAdded {
		return r.Do != DoAdd && matchesDeclaredWeight(r, srv.Declared().Destination.Weight)
	}
	if r.Do == DoAdd {
		return true
	}
	if added := u.Get(Key{Server: r.Server, Setting: Membership}); added != nil {
		return matchesDeclaredWeight(r, added.Weight)
	}
	return canWait(r) && u.now.Sub(u.absenceOf(r.Server).Since) < maxAbsence
}

// matchesDeclaredWeight is false for a weight that was set before the declared one changed, because that edit is newer.
func matchesDeclaredWeight(r *Record, declared int) bool {
	return r.Do != DoWeight || r.Declared == declared
}

// mayApplyLater reports whether a source that has not run yet may list the server of a command.
func (u *update) mayApplyLater(r *Record) bool {
	return u.servers.Incomplete && !isAbsent(r) && u.servers.Find(r.Server) == nil
}
