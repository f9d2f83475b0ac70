package engine

import (
	"slices"

	"luavs/engine/hint"
	"luavs/engine/internal/hashorder"
	"luavs/engine/plan"
	"luavs/ipvs"
)

// kernelEntry is what is known of a service's entry in the kernel.
type kernelEntry struct {
	actual  *ipvs.Entry // at the last reading, with our changes since; nil: there is none
	applied *ipvs.Entry // the last one that we applied, or found at first; nil: none

	interference *interference
	removals     removals
	hashOrder    hashorder.Order

	sysctls      hint.Sysctls // at the last reading
	stickyLogged bool         // it was logged that persistence returns clients to draining servers
	uncertain    bool         // the kernel did not say whether it made our last change
	takenOver    bool         // the kernel had it at the start, and nothing was saved of it
	kernelError  string       // why the entry is not as desired; empty if it is
	loggedError  string       // the last rejection that was logged; repeating it at each retry would flood the log
}

// sameCounters reports whether two entries of the same settings do not differ in counters
// either.
func sameCounters(a, b *ipvs.Entry) bool {
	return a == b || a != nil && b != nil && a.Stats == b.Stats && slices.Equal(a.Destinations, b.Destinations)
}

// observe stores a reading, and reports whether it differs from the last one. Equal entries are
// stored once, to save memory.
func (k *kernelEntry) observe(e *ipvs.Entry) (isNews bool) {
	k.removals.observe(e)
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
	k.removals.record(k.actual, e)
	k.actual, k.applied, k.kernelError, k.loggedError = e, e, "", ""
}

// acceptPart records that the kernel has accepted only some steps.
func (k *kernelEntry) acceptPart(steps []plan.Step) {
	e := plan.EntryAfter(k.actual, steps)
	k.removals.record(k.actual, e)
	k.actual = e
}

// reject records why the entry is not as desired, and reports whether to log that.
func (k *kernelEntry) reject(reason string) (isNews bool) {
	isNews = reason != k.loggedError
	k.kernelError, k.loggedError = reason, reason
	return isNews
}
