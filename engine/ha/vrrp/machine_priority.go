package vrrp

import "time"

const (
	// noPriority is a resignation if the master sends it, and a greeting if a backup does.
	noPriority = 0

	// unfitPriority marks an ineligible master, from which any backup that is ready takes over.
	unfitPriority = 1

	// Weights keep an eligible director between lowestPriority and highestPriority.
	lowestPriority    = 2
	usualPriority     = 100
	preferredPriority = 150
	highestPriority   = 254

	// ownerPriority can only be declared, and weights do not change it.
	ownerPriority = 255

	// probationTime is longer than a switch takes to forward on a port, with spanning tree or LACP.
	probationTime = time.Minute
)

// ownPriority returns the priority that the policy and the tracked checks give the director.
func (m *machine) ownPriority() uint8 {
	if m.isUnfit() {
		return unfitPriority
	}
	return m.weightedPriority()
}

// weightedPriority returns the priority that the director has while it is eligible.
func (m *machine) weightedPriority() uint8 {
	if m.priority == ownerPriority {
		return ownerPriority
	}
	return fitPriority(int(m.priority) + m.eligibility.Weight)
}

// fitPriority limits a priority to the range of eligible directors.
func fitPriority(n int) uint8 { return uint8(min(max(n, lowestPriority), highestPriority)) }

// beginProbation is for a newcomer, which cannot tell whether there is no master or its own port does not
// forward yet. Its priority grows with each second, so when two masters meet, the one that has served for
// longer stays.
func (m *machine) beginProbation(now time.Time) {
	m.probationEnd = time.Time{}
	if m.isNewcomer && m.greets {
		m.probationEnd = now.Add(probationTime)
	}
	m.isNewcomer = false
}

// advertisedPriority returns the priority in a master's adverts, which is reduced during its probation.
func (m *machine) advertisedPriority(now time.Time) uint8 {
	if m.eligibility.hasOnlyYielded() && now.Before(m.standInEnd) {
		return lowestPriority
	}
	if m.isUnfit() || !now.Before(m.probationEnd) {
		return m.ownPriority()
	}
	secondsLeft := int(m.probationEnd.Sub(now) / time.Second)
	return fitPriority(usualPriority + m.eligibility.Weight - secondsLeft)
}

// preempts reports whether a backup is preferred to a master with a priority.
func (m *machine) preempts(now time.Time, priority uint8) bool {
	return m.preferred && priority < m.ownPriority() && now.Sub(m.readySince) >= m.preemptDelay
}

// outranks reports whether the tracked checks of a backup count for more than those of a master. Beside
// keepalived, priorities differ for other reasons too, so only a preferred director acts on them.
func (m *machine) outranks(priority uint8) bool {
	return m.greets && m.eligibility.Weighted && priority < fitPriority(usualPriority+m.eligibility.Weight)
}

// skew is the Skew_Time of RFC 9568, which lets the backup with the highest priority take over first.
func (m *machine) skew(every time.Duration) time.Duration {
	const priorities = 256
	return every * (priorities - time.Duration(m.ownPriority())) / priorities
}

// downInterval is the Active_Down_Interval of RFC 9568: the silence after which a backup takes over.
func (m *machine) downInterval(every time.Duration) time.Duration {
	return missedUntilDown*every + m.skew(every)
}
