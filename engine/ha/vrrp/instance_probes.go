package vrrp

import (
	"bytes"
	"fmt"
	"net"
	"net/netip"
	"time"
)

// Adverts do not show every host that holds the VIPs, so an instance also asks by ARP or neighbour discovery. A master
// looks for a rival, a director outside the election for a vacancy, and an ineligible backup for a stopped master.

const (
	// probeSoon is the delay of a probe after a takeover, and while a rival answers. Otherwise, probeEvery applies.
	probeSoon  = 2 * time.Second
	probeEvery = time.Minute

	// deafPatience is how often the deaf master with the higher MAC sees a rival before it steps down. If the rival is
	// deaf too, that one has stepped down by then.
	deafPatience = 3
)

// A rivalWatch finds other hosts that hold the VIPs. It uses ARP and neighbour discovery, which work where adverts are
// lost. A master reports such a rival. For an instance that [instance.isDeaf], the probes take the place of adverts.
type rivalWatch struct {
	nextProbe time.Time
	isDeaf    bool

	// rivalReplies counts the consecutive probes that a rival has answered.
	rivalReplies int
}

func (w rivalWatch) isActive() bool { return !w.nextProbe.IsZero() }

// watchForRivals requests a probe if one is due.
func (in *instance) watchForRivals(now time.Time) {
	watch := &in.rivalWatch
	isDeaf := in.isDeaf()
	needsProbes := in.machine.role == master || isDeaf
	if !in.isElecting || !needsProbes {
		*watch = rivalWatch{}
		in.setProblem(rivalProblem, "")
		return
	}

	interval := probeSoon
	if isDeaf {
		interval = in.Spec.Every
	}
	if isDeaf != watch.isDeaf {
		*watch = rivalWatch{nextProbe: now, isDeaf: isDeaf}
	} else if !watch.isActive() {
		watch.nextProbe = now.Add(interval)
	}
	if !now.Before(watch.nextProbe) {
		watch.nextProbe = now.Add(interval)
		in.loop.probes[in] = in.targets()
	}
}

// targets returns the VIPs that can be probed.
func (in *instance) targets() []target {
	var all []target
	for _, a := range in.Spec.Addresses {
		l := in.loop.links.get(a.Interface)
		if l.up && l.hasNeighbours() {
			all = append(all, target{index: l.index, mac: [macSize]byte(l.mac), ip: a.Prefix.Addr()})
		}
	}
	return all
}

// noteAnswers takes the result of a probe.
func (in *instance) noteAnswers(now time.Time, probed []target, answers probeAnswers) {
	t, holder := in.otherHolder(probed, answers)
	if holder != nil {
		in.vacancyWatch.heldAt = now
	}
	if in.holderSearch.isProbing && in.isLastResort() {
		in.noteSearchResult(now, t, holder)
	}
	if !in.rivalWatch.isActive() {
		return
	}
	in.wakeUp()
	if holder != nil {
		in.noteRival(now, t, holder)
	} else {
		in.noteNoRival(now)
	}
}

// otherHolder returns the first VIP for which another host has answered, and the MAC of that host or nil.
func (in *instance) otherHolder(probed []target, answers probeAnswers) (target, net.HardwareAddr) {
	for _, t := range probed {
		for _, mac := range answers[t] {
			if !in.loop.links.isOwn(mac) {
				return t, mac
			}
		}
	}
	return target{}, nil
}

func (in *instance) noteNoRival(now time.Time) {
	watch := &in.rivalWatch
	in.setProblem(rivalProblem, "")

	// Unless the director is deaf, probes are so rare that a rival may have come and gone between two of them.
	mayHaveHadRival := watch.rivalReplies > 0 || !watch.isDeaf
	if in.machine.role == master && mayHaveHadRival {
		in.machine.out.announce = true
	}
	watch.rivalReplies = 0
	if !watch.isDeaf {
		watch.nextProbe = now.Add(probeEvery)
	}
}

func (in *instance) noteRival(now time.Time, t target, rival net.HardwareAddr) {
	watch := &in.rivalWatch
	watch.rivalReplies++
	evidence := fmt.Sprintf("%v answers for %v", rival, t.ip)
	if !watch.isDeaf {
		const remedy = "check that LuaVS is running there with the same id, and that IP protocol 112 is allowed"
		in.setProblem(rivalProblem, evidence+" too, and sends no valid advertisement; "+remedy)
		return
	}

	// A deaf master has to give way in the end, because a rival that is not deaf never will.
	m := &in.machine
	hasLowerMAC := bytes.Compare(t.mac[:], rival) < 0
	givesWay := hasLowerMAC || watch.rivalReplies >= deafPatience
	if m.role == master && givesWay {
		m.stop(evidence)
	}
	if m.role == backup {
		m.seeHolder(now, evidence)
		watch.rivalReplies = 0
	}
}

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
