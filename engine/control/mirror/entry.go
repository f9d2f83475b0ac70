package mirror

import (
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"time"

	"luavs/internal/textfmt"
	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
	"luavs/ipvs/plan"
)

// An Entry is what a loop knows of one service in the kernel's IPVS table: the last reading, with our changes since.
// The zero value is that of a service which the kernel does not have.
type Entry struct {
	// Actual is the entry at the last reading, with our changes since. It is nil if the kernel has none.
	Actual *ipvs.Entry
	// Applied is the entry that we last applied completely, or else the one that we found at the start. It may be nil.
	Applied *ipvs.Entry
	// Error says why the entry is not as desired. It is empty if the entry is.
	Error string
	// HashOrder keeps the destinations of a hashing scheduler in the same order as on other directors.
	HashOrder plan.HashOrder
	// Sysctls holds the kernel's settings at the last reading.
	Sysctls hostcheck.Sysctls
	// TakenOver is true if the kernel had the service at the start, and there was no saved state for it.
	TakenOver bool

	// uncertain is true if the kernel has not said whether it made our last change.
	uncertain bool
	// maybeAdded holds the destinations that such changes may have added since the last reading.
	maybeAdded map[netip.AddrPort]bool
	// loggedError is the last rejection that was logged. Repeating it at each retry would flood the log.
	loggedError string

	interference *interference
	removals     removals
}

// StoreReading stores a reading of the kernel, and reports whether it differs from the last one. To save memory, Actual
// and Applied point to the same entry while their settings are equal.
func (e *Entry) StoreReading(found *ipvs.Entry) (isNew bool) {
	e.removals.recordReading(found)
	if plan.SameSettings(e.Actual, found) && sameCounters(e.Actual, found) {
		found = e.Actual
	}
	if plan.SameSettings(e.Applied, found) {
		e.Applied = found
	}
	if found == e.Actual {
		return false
	}
	e.Actual = found
	return true
}

// sameCounters reports whether two entries with the same settings also have the same counters. Either may be nil.
func sameCounters(a, b *ipvs.Entry) bool {
	if a == b {
		return true
	}
	return a != nil && b != nil && a.Stats == b.Stats && slices.Equal(a.Destinations, b.Destinations)
}

// Accept records that the kernel holds the desired entry now.
func (e *Entry) Accept(desired *ipvs.Entry) {
	e.removals.recordChange(e.Actual, desired)
	e.Actual, e.Applied = desired, desired
	e.Error, e.loggedError = "", ""
}

// AcceptPart records that the kernel has accepted only some steps.
func (e *Entry) AcceptPart(steps []plan.Step) {
	after := plan.EntryAfter(e.Actual, steps)
	e.removals.recordChange(e.Actual, after)
	e.Actual = after
}

// Reject records why the entry is not as desired, and reports whether that reason is new and should be logged.
func (e *Entry) Reject(reason string) (isNew bool) {
	isNew = reason != e.loggedError
	e.Error, e.loggedError = reason, reason
	return isNew
}

// Keep records that the entry needs no change. A change that the kernel rejected earlier is then no longer desired, so
// the next rejection is logged even if it has the same text.
func (e *Entry) Keep() {
	if e.Error == "" {
		e.loggedError = ""
	}
}

// Doubt records that the kernel has not said whether it took a step.
func (e *Entry) Doubt(step plan.Step) {
	e.uncertain = true
	if step.Op != ipvs.AddDestination {
		return
	}
	if e.maybeAdded == nil {
		e.maybeAdded = map[netip.AddrPort]bool{}
	}
	e.maybeAdded[step.Destination.Addr] = true
}

// EndDoubts records that a reading has shown which steps the kernel took. It clears Error, so that rejected ones
// can be tried again.
func (e *Entry) EndDoubts() {
	e.Error = ""
	e.uncertain = false
	e.maybeAdded = nil
}

// MayHave reports whether the kernel has a destination, or may have it.
func (e *Entry) MayHave(addr netip.AddrPort) bool {
	return e.maybeAdded[addr] || plan.DestinationAt(e.Actual, addr) != nil
}

// MayHaveAdded reports whether a step that is in doubt would have added a destination that passes a test.
func (e *Entry) MayHaveAdded(test func(netip.AddrPort) bool) bool {
	for addr := range e.maybeAdded {
		if test(addr) {
			return true
		}
	}
	return false
}

// IsCalm reports whether the entry is as desired, and no other program has changed it recently.
func (e *Entry) IsCalm() bool { return e.Error == "" && e.interference == nil }

// RecordDrift records, logs and returns the changes that other programs have made to an entry that we own.
func (e *Entry) RecordDrift(expected, found *ipvs.Entry, log *slog.Logger, service string, now time.Time) []plan.Difference {
	// If the outcome of our last change is unknown, a difference may be our own work.
	if e.uncertain {
		return nil
	}
	drift := plan.Differences(expected, found)
	e.interference = e.interference.after(drift, log, service, now)
	return drift
}

// Deleting a service or a destination breaks connections, so deletions by other programs become a problem at a much
// lower rate than their other changes: after recurringDeletions of them, each within DeletionGap of the previous one.
// The gap covers the sync periods of kube-proxy (30 seconds) and kube-router (5 minutes).
const (
	recurringDeletions = 3
	DeletionGap        = 10 * time.Minute
)

// interference records what other programs have recently done to a service in the kernel. A nil pointer means that they
// have done nothing.
type interference struct {
	changes plan.DriftHistory
	// deletions counts the readings that found the service or some of its destinations deleted.
	deletions    int
	lastDeletion time.Time
}

// after returns the updated interference after a reading of the kernel, and logs the drift: the differences from the
// expected entry that the reading has found. It returns nil once all earlier changes have aged out.
func (i *interference) after(drift []plan.Difference, log *slog.Logger, service string, now time.Time) *interference {
	var next interference
	if i != nil {
		next = *i
	}
	next.changes = next.changes.Record(log, service, drift, now)
	if now.Sub(next.lastDeletion) > DeletionGap {
		next.deletions = 0
	}
	isDeletion := func(d plan.Difference) bool { return d.New == "" }
	if slices.ContainsFunc(drift, isDeletion) {
		next.deletions++
		next.lastDeletion = now
	}
	if len(next.changes) == 0 && next.deletions == 0 {
		return nil
	}
	return &next
}

// Contest describes recurring interference and what to do about it. It returns "" if the interference does not recur.
func (e *Entry) Contest() string {
	i := e.interference
	if i == nil {
		return ""
	}
	if i.deletions < recurringDeletions {
		return i.changes.Problem()
	}
	return fmt.Sprintf("the service or its servers were deleted outside LuaVS %d times, at most %s apart, "+
		"which breaks their connections; look for another program that manages IPVS, "+
		"such as kube-proxy without the VIP in its excludeCIDRs, keepalived or a second LuaVS",
		i.deletions, textfmt.ShortDuration(DeletionGap))
}
