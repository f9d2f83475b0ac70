package vrrp

import (
	"fmt"
	"testing"
	"time"
)

func TestADirectorWithVIPsListensFirstIfABackupMayHaveTakenOver(t *testing.T) {
	for silence, want := range map[time.Duration]role{down100 - 1: master, down100: backup} {
		restarted := newBackup(t, usualPriority)
		restarted.resume(restarted.now, silence)
		expect(t, fmt.Sprint("role after a restart of ", silence), restarted.role, want)

		stalled := newBackup(t, usualPriority)
		stalled.becomeMaster()
		stalled.wake(stalled.now.Add(silence))
		expect(t, fmt.Sprint("role after a stall of ", silence), stalled.role, want)
	}
}

func TestAMasterAnnouncesAfterAStallOfMoreThanThreeIntervals(t *testing.T) {
	for silence, want := range map[time.Duration]bool{3 * time.Second: false, 3*time.Second + 1: true} {
		x := newBackup(t, usualPriority)
		x.becomeMaster()

		x.wake(x.now.Add(silence))

		x.expectAnnouncement(want)
	}
}

func TestAStallExtendsTheWaitOfABackupOnce(t *testing.T) {
	x := newBackup(t, usualPriority)
	for _, step := range []struct{ lateness, timer time.Duration }{
		{time.Second, -time.Second},
		{time.Second + 1, 1500 * time.Millisecond},
		{time.Minute, -time.Minute},
	} {
		x.now = x.deadline.Add(step.lateness)

		x.wake(x.now)

		x.expect(backup, step.timer)
	}
}

func TestWhenASilentPeerIsGone(t *testing.T) {
	const limit = 6500 * time.Millisecond
	x := newBackup(t, 0)
	x.hear(lowerHost, usualPriority, time.Second)

	expect(t, "has a peer just before the limit", x.hasPeer(x.now.Add(limit-1)), true)
	expect(t, "has a peer at the limit", x.hasPeer(x.now.Add(limit)), false)

	x.greets = false
	expect(t, "has a peer that need not greet", x.hasPeer(x.now.Add(time.Hour)), true)
}

func TestAStoppingMasterForgetsAPeerThatHadTimeToTakeOver(t *testing.T) {
	for every, want := range map[time.Duration]bool{2320 * time.Millisecond: false, 2330 * time.Millisecond: true} {
		x := newBackup(t, usualPriority)
		x.every = every
		x.becomeMaster()
		x.hear(lowerHost, noPriority, every)

		x.leave(x.now)
		x.pass(3 * time.Second)

		expect(t, "role", x.role, ended)
		expect(t, fmt.Sprint("has a peer with adverts every ", every), x.hasPeer(x.now), want)
	}
}

func TestAnIneligibleMasterAlsoResignsForKeepalived(t *testing.T) {
	for priority, adverts := range map[uint8][]uint8{0: {unfitPriority}, usualPriority: {unfitPriority, noPriority}} {
		x := newBackup(t, priority)
		x.becomeMaster()

		x.setEligibility(x.now, eligibility{Known: true, Unfit: "no"})

		x.expect(master, time.Second, adverts...)
	}
}

func TestABackupThatIsNotReadyWaitsLongerAfterAResignation(t *testing.T) {
	x := newBackup(t, usualPriority)
	x.setEligibility(x.now, eligibility{})
	x.hear(lowerHost, usualPriority, time.Second)

	x.hear(lowerHost, noPriority, time.Second)

	x.expect(backup, 1100*time.Millisecond)
}

func TestAMasterAnnouncesWhenItHearsAPeerAfterASilence(t *testing.T) {
	const limit = 2500 * time.Millisecond
	for silence, want := range map[time.Duration]bool{limit: false, limit + 1: true} {
		x := newBackup(t, usualPriority)
		x.becomeMaster()

		x.receive(x.now.Add(silence), advert{from: host(lowerHost), priority: noPriority, every: time.Second})

		x.expectAnnouncement(want)
	}
}

func TestABackupGreetsAgainAfterOneAndAHalfIntervals(t *testing.T) {
	const limit = 1500 * time.Millisecond
	for pause, want := range map[time.Duration][]uint8{limit - 1: nil, limit: {noPriority}} {
		x := newBackup(t, 0)
		x.greetedAt = x.now

		x.receive(x.now.Add(pause), advert{from: host(lowerHost), priority: usualPriority, every: time.Second})

		expect(t, fmt.Sprint("adverts after ", pause), x.out.adverts, want)
	}
}

func TestAStoppingMasterHandsOverAlthoughAnAdvertIsLost(t *testing.T) {
	s, first, second := settled(t, testSpec(3), 1)

	first.machines[0].leave(s.now)
	first.cut = true
	s.pass(100 * time.Millisecond)
	first.cut = false
	s.pass(maxHandOver)

	expect(t, "role", first.machines[0].role, ended)
	expect(t, "the successor alone has the VIP", s.onlyHolder() == second, true)
}
