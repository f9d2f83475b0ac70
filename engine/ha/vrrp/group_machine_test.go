package vrrp

import (
	"fmt"
	"testing"
	"time"
)

// restartedGroup returns two members that still hold their VIPs. The first is due a moment before the second.
func restartedGroup(t *testing.T) (first, second *trial, both []*machine) {
	first = newBackup(t, usualPriority)
	first.resume(first.now, time.Minute)
	second = newBackup(t, usualPriority)
	second.resume(second.now.Add(centisecond), time.Minute)
	return first, second, []*machine{&first.machine, &second.machine}
}

func TestAGroupThatRestartsKeepsItsAddressesWhileItListens(t *testing.T) {
	first, second, both := restartedGroup(t)

	tickTogether(first.deadline, both)
	expect(t, "role while the other member listens", first.role, backup)
	expect(t, "holds while the other member listens", first.holds, true)

	tickTogether(second.deadline, both)
	expect(t, "roles after that", []role{first.role, second.role}, []role{master, master})
}

func TestAGroupThatRestartsReleasesItsAddressesIfAMemberHearsAMaster(t *testing.T) {
	first, second, both := restartedGroup(t)

	second.hear(higherHost, usualPriority, time.Second)
	tickTogether(first.deadline, both)

	expect(t, "role", first.role, backup)
	expect(t, "holds", first.holds, false)
}

func TestAMemberIsStuckIfItsGroupBlocksItForLong(t *testing.T) {
	x := newBackup(t, usualPriority)
	x.member.isBlocked = true

	expect(t, "stuck after another down interval", x.isStuck(x.deadline.Add(down100)), false)
	expect(t, "stuck after that", x.isStuck(x.deadline.Add(down100+1)), true)
}

func TestAFollowerLeavesATieToTheFirstMemberForTwoIntervals(t *testing.T) {
	for duration, want := range map[time.Duration]role{2*time.Second - 1: master, 2 * time.Second: backup} {
		x := newBackup(t, usualPriority)
		x.becomeMaster()
		x.member.isFollower = true
		tie := advert{from: host(higherHost), priority: usualPriority, every: time.Second}

		x.receive(x.now, tie)
		x.receive(x.now.Add(duration), tie)

		expect(t, fmt.Sprint("role after a tie of ", duration), x.role, want)
	}
}

func TestAMasterStepsBackOnlyIfAMemberFollowsAnotherDirector(t *testing.T) {
	for hearsOther, want := range map[bool][]role{false: {master, master}, true: {backup, backup}} {
		first, second := newBackup(t, usualPriority), newBackup(t, usualPriority)
		first.takeOver(first.now, "it is alone")
		if hearsOther {
			second.hear(higherHost, usualPriority, time.Second)
		}

		tickTogether(second.now, []*machine{&first.machine, &second.machine})

		expect(t, fmt.Sprint("roles if another is heard: ", hearsOther), []role{first.role, second.role}, want)
	}
}

func TestOnlyTheFirstMemberIsNoFollower(t *testing.T) {
	first, second, both := restartedGroup(t)

	tickTogether(first.now, both)

	expect(t, "followers", []bool{first.member.isFollower, second.member.isFollower}, []bool{false, true})
}

func TestAStoppingGroupWaitsForItsSlowestMember(t *testing.T) {
	s, first, second := settled(t, testSpec(3), 2)
	for _, d := range s.directors {
		d.machines[0].every = 100 * time.Millisecond
	}
	// A backup that is not ready waits for a whole interval of each member.
	second.fit.Failing = true
	s.pass(5 * time.Second)

	for _, m := range first.machines {
		m.leave(s.now)
	}
	s.pass(maxHandOver)

	expect(t, "the successor alone has the VIPs", s.onlyHolder() == second, true)
}
