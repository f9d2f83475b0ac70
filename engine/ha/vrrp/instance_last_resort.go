package vrrp

import (
	"fmt"
	"net"
	"time"
)

// An ineligible backup is the last resort. A master that finds no successor keeps its VIPs when its daemon stops, and
// its kernel goes on serving. After a resignation, such a backup therefore takes over only if no host answers ARP or
// neighbour discovery. After mere silence it does not ask, because a router or a cloud may answer for any address.

// unansweredUntilVacant is how many probes in a row must get no answer, because a single one can be lost.
const unansweredUntilVacant = 3

// A holderSearch is what such a backup has found out since it last heard a master. Its zero value starts over.
type holderSearch struct {
	isProbing  bool
	nextProbe  time.Time
	unanswered int

	// hasSeenHolder is true once a host has answered, which has replaced the deadline that the resignation had set.
	hasSeenHolder bool
}

func (s holderSearch) hasFoundNone() bool { return s.unanswered >= unansweredUntilVacant }

// isLastResort is false under the proxy, whose traffic ends with the daemon, and for a deaf backup, which always probes.
// It is also false for a backup that has merely yielded, because that one serves at least as well as a stopped master.
func (in *instance) isLastResort() bool {
	m := &in.machine
	isIneligibleBackup := m.role == backup && !m.holds && m.eligibility.HasFault
	masterMayServe := in.vacancyWatch.hasResigned && in.loop.forwarder == KernelForwards
	return in.isElecting && isIneligibleBackup && masterMayServe && !in.isDeaf()
}

// searchForHolder requests the probes that are due, and postpones a takeover until they are complete. They begin
// immediately after the resignation, because a stopping master waits only briefly for its successor.
func (in *instance) searchForHolder(now time.Time) {
	m, search := &in.machine, &in.holderSearch
	if !in.isLastResort() {
		*search = holderSearch{}
		return
	}
	if search.hasFoundNone() {
		return
	}
	targets := in.targets()
	if len(targets) == 0 {
		return
	}

	if !m.isWaiting(now) {
		m.deadline = now.Add(probeTimeout)
	}
	if !search.isProbing && !now.Before(search.nextProbe) {
		search.isProbing = true
		in.loop.probes[in] = targets
	}
}

// noteSearchResult takes the MAC that has answered a probe of [instance.searchForHolder] for a VIP, or nil.
func (in *instance) noteSearchResult(now time.Time, t target, holder net.HardwareAddr) {
	search := &in.holderSearch
	search.isProbing = false
	in.wakeUp()
	if holder != nil {
		*search = holderSearch{nextProbe: now.Add(in.Spec.Every), hasSeenHolder: true}
		in.standings.renew(now)
		in.machine.leaveToHolder(now, fmt.Sprintf("%v still answers for %v", holder, t.ip))
		return
	}
	search.unanswered++
	if search.hasSeenHolder && search.hasFoundNone() {
		// Better backups have had their turn, and nobody serves the clients.
		in.machine.awaitLoss(now, "no other host answers for the VIPs")
	}
}

// wouldBlockBackup reports whether a stopping master must release the VIPs although it has no successor. An ineligible
// backup would otherwise leave them for ever to a host that has deleted its virtual servers.
func (in *instance) wouldBlockBackup(now time.Time) bool {
	isAlone := in.machine.greets && len(in.attendance(now).Alive) == 0
	return in.loop.withdraws && in.loop.forwarder == KernelForwards && !isAlone
}
