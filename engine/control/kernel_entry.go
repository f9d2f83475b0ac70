package control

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

// kernelEntry is what the loop knows of a service's entry in the kernel's IPVS table.
type kernelEntry struct {
	// actual is the entry at the last reading, with our changes since. It is nil if the kernel has none.
	actual *ipvs.Entry
	// applied is the entry that we last applied completely, or else the one that we found at the start. It may be nil.
	applied *ipvs.Entry

	interference *interference
	removals     removals
	hashOrder    plan.HashOrder

	// sysctls holds the kernel's settings at the last reading.
	sysctls hostcheck.Sysctls
	// stickyLogged is true once we have warned that persistence returns clients to draining servers.
	stickyLogged bool
	// takenOver is true if the kernel had the service at the start, and there was no saved state for it.
	takenOver bool
	// uncertain is true if the kernel has not said whether it made our last change.
	uncertain bool
	// maybeAdded holds the destinations that such changes may have added since the last reading.
	maybeAdded map[netip.AddrPort]bool
	// kernelError says why the entry is not as desired. It is empty if the entry is.
	kernelError string
	// loggedError is the last rejection that was logged. Repeating it at each retry would flood the log.
	loggedError string
}

// sameCounters reports whether two entries with the same settings also have the same counters. Either may be nil.
func sameCounters(a, b *ipvs.Entry) bool {
	if a == b {
		return true
	}
	return a != nil && b != nil && a.Stats == b.Stats && slices.Equal(a.Destinations, b.Destinations)
}

// storeReading stores a reading of the kernel, and reports whether it differs from the last one. To save memory, actual
// and applied point to the same entry while their settings are equal.
func (k *kernelEntry) storeReading(e *ipvs.Entry) (isNew bool) {
	k.removals.recordReading(e)
	if plan.SameSettings(k.actual, e) && sameCounters(k.actual, e) {
		e = k.actual
	}
	if plan.SameSettings(k.applied, e) {
		k.applied = e
	}
	if e == k.actual {
		return false
	}
	k.actual = e
	return true
}

// accept records that the kernel holds the desired entry now.
func (k *kernelEntry) accept(e *ipvs.Entry) {
	k.removals.recordChange(k.actual, e)
	k.actual, k.applied = e, e
	k.kernelError, k.loggedError = "", ""
}

// acceptPart records that the kernel has accepted only some steps.
func (k *kernelEntry) acceptPart(steps []plan.Step) {
	e := plan.EntryAfter(k.actual, steps)
	k.removals.recordChange(k.actual, e)
	k.actual = e
}

// doubt records that the kernel has not said whether it took a step.
func (k *kernelEntry) doubt(step plan.Step) {
	k.uncertain = true
	if step.Op != ipvs.AddDestination {
		return
	}
	if k.maybeAdded == nil {
		k.maybeAdded = map[netip.AddrPort]bool{}
	}
	k.maybeAdded[step.Destination.Addr] = true
}

// endDoubts records that a reading has shown which steps the kernel took.
func (k *kernelEntry) endDoubts() {
	k.uncertain = false
	k.maybeAdded = nil
}

// mayHave reports whether the kernel has a destination, or may have it.
func (k *kernelEntry) mayHave(addr netip.AddrPort) bool {
	return k.maybeAdded[addr] || plan.DestinationAt(k.actual, addr) != nil
}

// reject records why the entry is not as desired, and reports whether that reason is new and should be logged.
func (k *kernelEntry) reject(reason string) (isNew bool) {
	isNew = reason != k.loggedError
	k.kernelError, k.loggedError = reason, reason
	return isNew
}

// Deleting a service or a destination breaks connections, so deletions by other programs become a problem at a much
// lower rate than their other changes: after recurringDeletions of them, each within deletionGap of the previous one.
// The gap covers the sync periods of kube-proxy (30 seconds) and kube-router (5 minutes).
const (
	recurringDeletions = 3
	deletionGap        = 10 * time.Minute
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
	if now.Sub(next.lastDeletion) > deletionGap {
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

// problem describes recurring interference and what to do about it. It returns "" if the interference does not recur.
func (i *interference) problem() string {
	if i == nil {
		return ""
	}
	if i.deletions < recurringDeletions {
		return i.changes.Problem()
	}
	return fmt.Sprintf("the service or its servers were deleted outside LuaVS %d times, at most %s apart, "+
		"which breaks their connections; look for another program that manages IPVS, "+
		"such as kube-proxy without the VIP in its excludeCIDRs, keepalived or a second LuaVS",
		i.deletions, textfmt.ShortDuration(deletionGap))
}
