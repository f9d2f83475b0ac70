package vrrp

import (
	"testing"
	"time"
)

// A trial is one machine at 10.0.0.5, which gets its adverts from the test.
type trial struct {
	*testing.T
	machine
	now time.Time
}

const (
	lowerHost  = 4
	higherHost = 6

	// slow is an interval that differs from the machine's own, which is one second.
	slow = 4 * time.Second

	// These are Skew_Time and Active_Down_Interval for priority 100 and one second.
	skew100 = time.Second * 156 / 256
	down100 = 3*time.Second + skew100
)

// newBackup returns a fit backup with an explicit priority, which keeps closest to the RFC.
func newBackup(t *testing.T, priority uint8) *trial {
	spec := testSpec(3)
	spec.Priority = priority
	x := &trial{T: t, now: time.Unix(0, 0)}
	x.rules = spec.rules(host(5))
	x.setEligibility(x.now, eligibility{Known: true})
	x.start(x.now)
	return x
}

// becomeMaster lets the wait of a backup end, and discards the actions of the takeover.
func (x *trial) becomeMaster() {
	x.now = x.deadline
	x.tick(x.now)
	x.out = actions{}

	// After a long silence, any advert would cause an announcement.
	x.peerHeard = x.now
}

// pass advances the clock, and does what is due then.
func (x *trial) pass(d time.Duration) {
	x.now = x.now.Add(d)
	x.tick(x.now)
}

// hear receives an advert a hundredth of a second later.
func (x *trial) hear(from byte, priority uint8, every time.Duration) {
	x.now = x.now.Add(centisecond)
	x.receive(x.now, advert{from: host(from), priority: priority, every: every})
}

// expect compares the role, the time until the deadline, and the adverts since the last call.
func (x *trial) expect(r role, timer time.Duration, adverts ...uint8) {
	x.Helper()
	expect(x.T, "role", x.role, r)
	expect(x.T, "holds the VIPs", x.holds, r != backup)
	expect(x.T, "time until the deadline", x.deadline.Sub(x.now), timer)
	expect(x.T, "adverts", x.out.adverts, adverts)
	x.out.adverts = nil
}

func (x *trial) expectEnded() {
	x.Helper()
	expect(x.T, "role", x.role, ended)
	expect(x.T, "holds the VIPs", x.holds, false)
	expect(x.T, "adverts", x.out.adverts, nil)
}

func (x *trial) expectAnnouncement(want bool) {
	x.Helper()
	expect(x.T, "announces the VIPs", x.out.announce, want)
}
