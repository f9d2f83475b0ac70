package vrrp

import (
	"net/netip"
	"time"
)

// A vacancyWatch notices that no director holds the VIPs, which happens if none is able or allowed to take them. Only
// hasResigned has a part in the election; see [instance.isLastResort].
type vacancyWatch struct {
	// heldAt is the last time at which some host held the VIPs, or may have done so unnoticed.
	heldAt time.Time

	// masterEvery is the interval of the last master, which may be longer than this director's.
	masterEvery time.Duration

	// master is the last director that has advertised, until it resigns or this one takes over.
	master netip.Addr

	// hasResigned is true from that director's resignation or farewell until there is a master again.
	hasResigned bool

	probedAt time.Time
}

func (w *vacancyWatch) hear(now time.Time, a advert) {
	if a.priority != noPriority {
		w.heldAt = now
		w.masterEvery = a.every
		w.master = a.from
		w.hasResigned = false
	} else if a.from == w.master {
		w.master = netip.Addr{}
		w.hasResigned = true
	}
}

// watchForVacancy probes for the VIPs while no master advertises. A master without a successor keeps its VIPs when its
// daemon exits, and so still serves the clients.
func (in *instance) watchForVacancy(now time.Time) {
	watch := &in.vacancyWatch
	if in.outcome.holds {
		watch.master = netip.Addr{}
		watch.hasResigned = false
	}
	awaitsTakeOver := in.isElecting && in.machine.role == backup
	isFirstStep := watch.heldAt.IsZero()
	if in.outcome.holds || in.socket == nil || awaitsTakeOver || isFirstStep {
		watch.heldAt = now
		return
	}

	isSilent := now.Sub(watch.heldAt) > listenTime(in.Spec.Every)
	isDue := now.Sub(watch.probedAt) >= idleStepEvery
	if !in.isElecting && isSilent && isDue {
		watch.probedAt = now
		in.loop.probes[in] = in.targets()
	}
}

// hasNoMaster reports whether the VIPs have been vacant for longer than any failover takes.
func (in *instance) hasNoMaster(now time.Time) bool {
	watch := in.vacancyWatch
	if watch.heldAt.IsZero() || in.end != continues {
		return false
	}
	slowest := rules{every: max(in.Spec.Every, watch.masterEvery)}
	return slowest.hasFallenSilent(now, watch.heldAt)
}

// isOffline returns [Status.Offline]. Only the other directors can then say whether the VIPs are vacant.
func (in *instance) isOffline() bool {
	isRunning := in.Spec.usesVRRP() && in.adopted && in.end == continues
	takesPart := in.socket != nil || in.isElecting || in.outcome.holds
	return isRunning && !takesPart
}
