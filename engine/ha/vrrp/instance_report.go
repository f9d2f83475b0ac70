package vrrp

import (
	"reflect"
	"time"

	"luavs/engine/model/history"
)

// A problemKind is a source of problems. An instance has at most one of each kind, and lists them in this order.
type problemKind int

const (
	holderProblem problemKind = iota
	linkProblem
	deafProblem
	socketProblem
	sendProblem
	neighbourProblem
	advertProblem
	differenceProblem
	rivalProblem
	groupProblem
	syncProblem
	problemKinds
)

// reporting is what an instance keeps in order to report its changes to the daemon.
type reporting struct {
	// reportedState and reportedFit are what the last events have said. The former is empty before the first.
	reportedState history.Kind
	reportedFit   bool
	lastSnapshot  snapshot

	// The VIPs have been added or removed moves times, most recently at since.
	moves int
	since time.Time

	problems [problemKinds]string

	// ignored belongs to the advertProblem, and differing to the differenceProblem.
	ignored, differing complaint

	// sentAt is the time of the last attempt to send an advert.
	sentAt time.Time
}

// reportChanges queues the events of a step, and has the loop send a report if anything has changed.
func (in *instance) reportChanges(now time.Time) {
	in.reportProblems(now)
	in.reportEligibility()
	in.reportState()
	current := in.snapshot(now)
	if !reflect.DeepEqual(current, in.lastSnapshot) {
		in.lastSnapshot = current
		in.loop.hasNews = true
	}
}

func (in *instance) reportProblems(now time.Time) {
	in.endComplaints(now)

	// A backup may never send again, so a failure to send has to expire.
	if in.socket == nil || now.Sub(in.sentAt) >= complaintTime {
		in.setProblem(sendProblem, "")
	}
	in.setProblem(holderProblem, in.outcome.problem)
	in.setProblem(neighbourProblem, in.outcome.announceProblem)
	in.setProblem(linkProblem, in.loop.linkProblem)
	in.setProblem(syncProblem, in.describeSyncProblem())
	in.setProblem(deafProblem, in.describeDeafness())
	in.setProblem(groupProblem, in.describeGroupProblem(now))
}

func (in *instance) describeSyncProblem() string {
	if in.Spec.Sync == "" {
		return ""
	}
	return in.loop.syncProblem
}

func (in *instance) describeDeafness() string {
	if !in.isDeaf() {
		return ""
	}
	return in.site.advertTrouble +
		", so no advertisements pass; the director holds the VIPs only while no other host answers for them"
}

func (in *instance) describeGroupProblem(now time.Time) string {
	if !in.isElecting || !in.machine.isStuck(now) {
		return ""
	}
	return "it hears no master, but another member of its group does, so it cannot take over; check the network of " +
		in.Spec.Interface
}

func (in *instance) reportEligibility() {
	isFit := in.groupEligibility.Unfit == ""
	if isFit == in.reportedFit {
		return
	}
	in.reportedFit = isFit
	if isFit {
		in.record(event{Kind: history.Fit})
	} else {
		isPlanned := in.Yield.isActive()
		in.record(event{Kind: history.Unfit, Reason: in.groupEligibility.Unfit, IsPlanned: isPlanned})
	}
}

// reportState queues the event master or backup. It waits until the kernel has followed the machine, and until a
// director that holds the VIPs knows that it may keep them.
func (in *instance) reportState() {
	m := &in.machine
	isApplied := in.adopted && m.holds == in.outcome.holds
	isProvisional := m.holds && m.role != master
	if !isApplied || isProvisional {
		return
	}

	state := history.Kind(in.state())
	isNew := state != in.reportedState
	if isNew || m.out.repeatMaster {
		isReturn := !isNew && m.out.sawReturn
		isPlanned := isNew && m.holds && !m.replacedLostMaster
		in.record(event{Kind: state, Reason: m.reason, IsReturn: isReturn, IsPlanned: isPlanned})
	}
	in.reportedState = state
	m.out.repeatMaster = false
	m.out.sawReturn = false
}

// state returns [Master] or [Backup] according to the kernel, which can lag behind the machine.
func (in *instance) state() string {
	if in.outcome.holds {
		return Master
	}
	return Backup
}

func (in *instance) snapshot(now time.Time) snapshot {
	m := &in.machine
	s := Status{
		Name:         in.Spec.Name,
		State:        in.state(),
		Uncertain:    !in.adopted,
		Since:        in.since,
		Reason:       m.reason,
		Moves:        in.moves,
		Fit:          in.groupEligibility.isEligible(),
		Unfit:        in.groupEligibility.Unfit,
		Problems:     in.openProblems(),
		BasePriority: m.priority,
		FitPriority:  m.weightedPriority(),
		NoMaster:     in.hasNoMaster(now),
		Offline:      in.isOffline(),
		Stopping:     in.end == exits,
	}
	s.LeftToStopped = in.holderSearch.hasSeenHolder
	if s.NoMaster {
		s.SilentMaster = in.vacancyWatch.master
	}
	if in.isElecting {
		s.Priority = m.ownPriority()
	}
	if in.isElecting && m.role == backup {
		s.Master = m.current
		s.MasterIsUnfit = m.currentIsUnfit
	}
	if m.hasPeer(now) {
		s.Peer = m.peer
	}
	return snapshot{Status: s, Claimed: m.mastership.open, Others: in.attendance(now)}
}

func (in *instance) openProblems() []string {
	var open []string
	for _, text := range in.problems {
		if text != "" {
			open = append(open, text)
		}
	}
	return open
}

// setProblem sets the problem of a kind, or clears it if the text is empty. A new text causes an event.
func (in *instance) setProblem(kind problemKind, text string) {
	if in.problems[kind] == text {
		return
	}
	in.problems[kind] = text
	if text != "" {
		in.record(event{Kind: history.Problem, Reason: text})
	}
}

// record queues an event as one of this instance.
func (in *instance) record(e event) {
	e.Name = in.Spec.Name
	e.IsUndeclared = in.end == removed
	in.loop.record(e)
}
