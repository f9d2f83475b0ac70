package override

import "slices"

// This file reconciles the local commands with the shared records. Each local change is published immediately, and
// package cluster resolves conflicts, so a shared record normally replaces the local one. The local one is published if
// the shared record is missing or was invalidated elsewhere, or if it has changed while this director did not share.

// allKeys returns the keys that have a command here or on other directors, sorted.
func (u *update) allKeys() []Key {
	keys := u.others.keys()
	for _, r := range u.records {
		keys = append(keys, KeyOf(r))
	}
	slices.SortFunc(keys, Key.compare)
	return slices.Compact(keys)
}

func (u *update) merge(k Key) {
	if k.isOwnerless() {
		u.adoptOwnerless(k)
		return
	}
	if !u.isShared {
		u.publishOfflineChange(k)
	}
	theirs := u.others.read(k)
	switch theirs.state {
	case unknown:
		u.publishMissing(k)
	case ended:
		u.receiveEnd(k, theirs)
	case expired:
		u.mergeExpiry(k, theirs)
	case invalidated:
		u.mergeInvalidation(k, theirs)
	case live:
		u.receive(k, theirs.record)
	}
	u.others.setApplied(k, u.Get(k) != nil)
}

// publishOfflineChange publishes what has changed here while this director did not share.
func (u *update) publishOfflineChange(k Key) {
	ours, theirs := u.Get(k), u.others.read(k)
	isUnchangedThere := theirs.state == live && u.others.wasApplied(k)
	switch {
	case ours == nil && isUnchangedThere && hasExpired(theirs.record, u.now):
		u.others.write(k, automatic, invalidationOf(theirs.record))
	case ours == nil && isUnchangedThere && u.appliesHere(theirs.record):
		u.others.write(k, explicit, endBy(Author{Why: "it was ended while a director did not share"}))
	case ours == nil && isUnchangedThere:
		u.invalidate(theirs.record)
	case ours == nil, theirs.state == unknown, theirs.state == live && isEquivalent(ours, theirs.record):
	case isUnchangedThere, winsConflict(ours, theirs):
		u.others.write(k, explicit, messageOf(ours))
	}
	if ours != nil && ours.Unshared {
		shared := *ours
		shared.Unshared = false
		u.set(k, &shared)
	}
}

// winsConflict reports whether a local command overrides a change on another director. The later one wins, except that
// another director cannot have ended a command that was never published.
func winsConflict(ours *Record, theirs entry) bool {
	if ours.Unshared && theirs.state != live {
		return true
	}
	return ours.Since.After(theirs.at)
}

// publishMissing publishes a command that only this director has.
func (u *update) publishMissing(k Key) {
	ours := u.Get(k)
	if ours == nil {
		u.set(k, nil)
		return
	}
	u.others.write(k, automatic, messageOf(ours))
}

func (u *update) receiveEnd(k Key, theirs entry) {
	if u.Get(k) == nil {
		u.set(k, nil)
		return
	}
	u.change(k, nil, Received, theirs.Override)
}

// receive stores the command of another director. It is idle as long as it does not apply here.
func (u *update) receive(k Key, theirs *Record) {
	ours := u.find(k)
	isKnown := isSameCommand(ours, theirs)
	switch {
	case isKnown && isActive(ours):
	case u.appliesHere(theirs):
		cause := Received
		if isEquivalent(u.Get(k), theirs) {
			cause = Restated
			theirs.Run = ours.Run
		}
		theirs.Absence = u.absenceFor(theirs)
		u.change(k, theirs, cause, theirs.Override)
	case !isKnown && !u.mayApplyLater(theirs):
		u.change(k, idle(*theirs), Ignored, theirs.Override)
	}
}

// mergeExpiry handles a command that has expired by a clock that may be wrong. If time is left here, the command is
// published again with that time, which also restores it on the other director.
func (u *update) mergeExpiry(k Key, theirs entry) {
	ours := u.Get(k)
	switch {
	case ours == nil, ours.Stamp < theirs.record.Stamp:
		// This director may have missed the command, and still hold the one that it has replaced.
		theirs.message = expiryOf(theirs.record)
		u.receiveEnd(k, theirs)
	case !hasExpired(ours, u.now) && !isNearlyEqual(ours.Expires(), u.now):
		u.others.write(k, automatic, messageOf(ours))
	}
}

// mergeInvalidation handles a command that some director has invalidated. A director that has had the server all along
// publishes the command again, so it holds until the last director has removed the server. If the server returns and
// nobody has published the command again, it is ended, so that a director that was disconnected drops it too.
func (u *update) mergeInvalidation(k Key, theirs entry) {
	ours := u.find(k)
	isInvalidHere := ours != nil && ours.Idle && isSameCommand(ours, theirs.record)
	if theirs.Was != nil && !isInvalidHere {
		u.receive(k, theirs.record)
	}

	ours = u.Get(k)
	switch {
	case ours != nil && u.appliesHere(ours):
		u.others.write(k, automatic, messageOf(ours))
	case ours == nil && u.appliesHere(theirs.record) && u.others.records.IsSettled(u.others.sharedKey(k)):
		u.others.write(k, automatic, endBy(Author{Why: "the server was removed in the meantime"}))
	}
}
