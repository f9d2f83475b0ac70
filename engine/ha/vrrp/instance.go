package vrrp

import (
	"cmp"
	"net/netip"
	"time"
)

// idleStepEvery is how often an instance that takes no part in an election is stepped, for renewals and retries.
const idleStepEvery = time.Second

// awaitsResults is the reason for the state of a director whose eligibility is not known yet.
const awaitsResults = "waiting for the first results"

// deletesServices is the reason why a director gives up the VIPs that would otherwise outlast its daemon.
const deletesServices = "the daemon is stopping and deleting its virtual servers"

// An ending says whether and why an instance is stopping.
type ending int

const (
	continues ending = iota

	// exits means that the daemon is stopping. VIPs that no other director takes stay in the kernel, for their lifetime.
	exits

	// removed means that no policy declares the spec any more. Its VIPs are removed in any case.
	removed
)

// An instance runs one spec, and outlives reloads. It connects the machine, which decides, with the socket, the holder
// and the daemon. Only the loop's goroutine uses it.
type instance struct {
	assignment
	loop  *loop
	group *group
	end   ending
	site  site

	// socket is nil while adverts can be neither sent nor received. inbox has those that wait for the next step.
	socket *sharedSocket
	inbox  []advert

	// groupEligibility combines the instance's own eligibility with that of the other members of its group.
	groupEligibility eligibility

	// isCandidate is true if the director is eligible, or would be if no other did better.
	isCandidate bool

	// isElecting is true while the machine takes part in the election. Otherwise, the instance sets its state.
	isElecting bool
	machine    machine

	rivalWatch   rivalWatch
	vacancyWatch vacancyWatch
	holderSearch holderSearch
	standings    standingWatch
	roster       roster

	holding
	reporting
}

func newInstance(l *loop, a assignment) *instance {
	in := &instance{assignment: a, loop: l, standings: standingWatch{}}
	in.since = cmp.Or(a.Inherited.Since, time.Now())
	in.moves = a.Inherited.Moves
	in.reportedFit = true
	in.machine.mastership.open = a.Claimed
	return in
}

// follow takes a new assignment from the daemon.
func (in *instance) follow(a assignment) {
	if !in.Spec.hasSameData(a.Spec) {
		in.repair()
	}
	in.assignment = a
}

// repair has the next step restore what the kernel and the neighbours may have lost.
func (in *instance) repair() {
	in.wishedAt = time.Time{}
	if in.isElecting && in.machine.role == master {
		in.machine.announce(time.Now())
	}
}

// wakeUp makes the next turn of the loop step the instance.
func (in *instance) wakeUp() { in.group.due = time.Time{} }

// ownEligibility adds a yield and the worker's own findings to the eligibility that the daemon has sent.
func (in *instance) ownEligibility() eligibility {
	f := in.Fitness
	fault := cmp.Or(in.obstacle(), in.outcome.rejection, f.Unfit)
	f.HasFault = fault != ""
	f.Unfit = cmp.Or(in.Yield.text(), fault)
	return f
}

// obstacle returns why the interfaces keep the director from serving, or "".
func (in *instance) obstacle() string {
	if in.site.addressTrouble != "" {
		return in.site.addressTrouble
	}
	if in.Spec.usesVRRP() && !in.canElect() {
		return cmp.Or(in.site.advertTrouble, "it cannot send advertisements")
	}
	return ""
}

// canElect reports whether the instance can notice another master, by adverts or by probes.
func (in *instance) canElect() bool { return in.socket != nil || in.isDeaf() }

// isDeaf reports whether the instance keeps running although the interface for adverts does not work. That may be a
// direct cable, which loses its carrier when the other director loses power.
func (in *instance) isDeaf() bool {
	isOnlyForAdverts := len(in.Spec.Addresses) > 0 && !in.Spec.hasAddressOn(in.Spec.Interface)
	isDispensable := in.Spec.IgnoresLink || isOnlyForAdverts
	return isDispensable && in.site.advertTrouble != "" && in.site.addressTrouble == ""
}

// decide passes the eligibility and the received adverts to the machine. It is the first half of a step.
func (in *instance) decide(now time.Time, f eligibility) {
	in.groupEligibility = f
	received := in.inbox
	in.inbox = in.inbox[:0]
	if !in.acceptsWishes() {
		return
	}
	if !in.Spec.usesVRRP() {
		in.holdWhileFit()
		return
	}
	in.joinOrLeaveElection(now)
	if !in.isElecting {
		in.holderSearch = holderSearch{}
		return
	}

	m := &in.machine
	m.wake(now)
	for _, a := range received {
		m.receive(now, a)
	}
	isLeaving := m.role == leaving || m.role == ended
	if in.end != continues && !isLeaving {
		m.leave(now)
	}
	in.searchForHolder(now)
}

// joinOrLeaveElection gives the machine its settings and its eligibility, and starts or stops it accordingly.
func (in *instance) joinOrLeaveElection(now time.Time) {
	m := &in.machine
	m.rules = in.Spec.rules(in.site.self)
	if !in.canElect() {
		in.isElecting = false
		m.stop(in.obstacle())
		return
	}

	m.setEligibility(now, in.groupEligibility)
	if in.groupEligibility.Barred {
		in.isElecting = false
		m.resign(in.groupEligibility.Unfit)
	} else if !in.isElecting {
		in.joinElection(now)
	}
}

// joinElection starts the machine, unless a strictly tracked check has no result yet. A director that already holds
// the VIPs does not wait for that, because a restart must not cause a failover.
func (in *instance) joinElection(now time.Time) {
	m := &in.machine
	if in.groupEligibility.Unproven && !m.holds {
		m.stop(awaitsResults)
		return
	}
	in.isElecting = true
	if m.holds {
		m.resume(now, in.outcome.silence)
	} else {
		m.start(now)
	}
}

// holdWhileFit decides for an instance without VRRP. Before the first results, the VIPs stay as they were found.
func (in *instance) holdWhileFit() {
	m := &in.machine
	switch {
	case in.loop.withdraws:
		m.stop(deletesServices)
	case in.groupEligibility.Unfit != "":
		m.stop(in.groupEligibility.Unfit)
	case in.groupEligibility.Known:
		m.hold("it is eligible")
	default:
		m.role = backup
		m.reason = awaitsResults
	}
}

// act carries out what the machine has decided. It is the second half of a step.
func (in *instance) act(now time.Time) {
	if !in.hasHolder() {
		in.startHolder()
	} else if in.acceptsWishes() {
		in.watchForRivals(now)
		in.watchForVacancy(now)
		if in.hasLeftElection() {
			in.finish(now)
		} else {
			in.updateHolder(now)
			in.advertise(now)
			in.sayBarred(now)
		}
	}
	in.reportChanges(now)
}

// hasLeftElection reports whether an instance that is stopping no longer waits for a successor.
func (in *instance) hasLeftElection() bool {
	if in.end == continues {
		return false
	}
	return !in.isElecting || in.machine.role == ended
}

// finish sends the last wish and the last adverts.
func (in *instance) finish(now time.Time) {
	in.isElecting = false
	if in.end == removed {
		in.machine.holds = false
		in.machine.reason = "it is no longer declared"
	}
	if in.machine.holds && in.wouldBlockBackup(now) {
		in.machine.holds = false
		in.machine.reason = deletesServices
	}
	in.updateHolder(now)
	in.stopHolder()
	in.advertise(now)
	in.sayFarewell()
}

// isOver reports whether the instance has stopped, and will not change the kernel any more.
func (in *instance) isOver() bool {
	if in.end == continues {
		return false
	}
	return !in.hasHolder() || in.outcome.done
}

// advertise sends the adverts of the machine. Those of a new master wait until it has the VIPs, because they make the
// old master release them.
func (in *instance) advertise(now time.Time) {
	m := &in.machine
	awaitsVIPs := m.holds && !in.outcome.holds
	if len(m.out.adverts) == 0 || awaitsVIPs {
		return
	}
	priorities := m.out.adverts
	m.out.adverts = nil
	if in.socket == nil {
		return
	}

	in.sayStanding()
	self := in.site.self
	problem := ""
	for _, priority := range priorities {
		if priority == noPriority {
			in.sayFailed()
		}
		encode := func(to netip.Addr) packet { return in.Spec.encode(self, to, priority) }
		problem = in.socket.sendTo(in.Spec, self, encode)
	}
	in.sentAt = now
	in.setProblem(sendProblem, problem)
}

// next returns when the instance needs its next step.
func (in *instance) next(now time.Time) time.Time {
	if !in.isElecting {
		return now.Add(idleStepEvery)
	}
	next := in.machine.next(now)
	if in.rivalWatch.isActive() {
		return earlier(in.rivalWatch.nextProbe, next)
	}
	if in.holderSearch.nextProbe.After(now) {
		return earlier(in.holderSearch.nextProbe, next)
	}
	return next
}
