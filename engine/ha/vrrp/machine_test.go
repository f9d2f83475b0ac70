package vrrp

import (
	"testing"
	"time"
)

// deviates records how and why LuaVS differs from the rule under test.
func (x *trial) deviates(how string) { x.Log("deviation:", how) }

// TestRulesOfRFC9568 has the rules of section 6.4, and says where and why LuaVS deviates.
//
// These have no row. No director owns the addresses, so priority 255 is only received (6.4.1). The kernel
// answers ARP and neighbour solicitations and accepts packets while it has the addresses, which the rows check
// as holds; so Accept_Mode is always true. Router advertisements are left to a routing daemon (6.4.2, 6.4.3).
func TestRulesOfRFC9568(t *testing.T) {
	for _, rule := range []struct {
		name string
		test func(*trial)
	}{
		{"6.4.1 startup: be a backup for the down interval", func(x *trial) {
			x.expect(backup, down100)
		}},
		{"6.1 the skew is shorter for a higher priority", func(x *trial) {
			newBackup(x.T, 192).expect(backup, 3250*time.Millisecond)
			newBackup(x.T, 64).expect(backup, 3750*time.Millisecond)
		}},
		{"6.4.2 shutdown of a backup: send nothing", func(x *trial) {
			x.leave(x.now)
			x.expectEnded()
		}},
		{"6.4.2 the down timer fires: advertise, tell the neighbours, be master", func(x *trial) {
			x.hear(lowerHost, 100, time.Second)
			x.pass(down100 - 1)
			x.expect(backup, 1)
			x.pass(1)
			x.expect(master, time.Second, 100)
			x.expectAnnouncement(true)
		}},
		{"6.4.2 priority 0: wait for the skew", func(x *trial) {
			x.deviates("a quarter of it, which keeps the order and shortens the gap after a keepalived")
			x.hear(lowerHost, 100, slow)
			x.hear(lowerHost, 0, slow)
			x.expect(backup, 4*skew100/4)
		}},
		{"6.4.2 priority 0 from another director", func(x *trial) {
			x.deviates("it changes nothing, because backups greet with it")
			x.hear(lowerHost, 100, time.Second)
			x.hear(higherHost, 0, time.Second)
			x.expect(backup, down100-centisecond)
		}},
		{"6.4.2 a priority that is not lower: restart the timer with the master's interval", func(x *trial) {
			x.preferred = true
			for _, priority := range []uint8{100, 101, 255} {
				x.hear(lowerHost, priority, slow)
				x.expect(backup, 4*down100)
			}
		}},
		{"6.4.2 a lower priority without preemption: restart the timer", func(x *trial) {
			x.hear(lowerHost, 99, slow)
			x.expect(backup, 4*down100)
		}},
		{"6.4.2 a lower priority with preemption: discard it", func(x *trial) {
			x.deviates("it takes over soon, because prefer.after is the delay")
			x.preferred = true
			x.hear(lowerHost, 99, time.Second)
			x.expect(backup, keepalivedPause+skew100/4)
		}},
		{"6.4.2 priority 1", func(x *trial) {
			x.deviates("a backup takes over even without preemption, because that master is unfit")
			x.hear(lowerHost, 1, time.Second)
			x.expect(backup, keepalivedPause+skew100/4)
		}},
		{"6.4.2 backups with the same priority wait equally long", func(x *trial) {
			x.deviates("those that know each other take turns, so that only one becomes master")
			x.greets = true
			x.hear(higherHost, 0, time.Second)
			x.hear(lowerHost, 100, time.Second)
			x.expect(backup, down100+time.Second/8, 0)
		}},
		{"6.4.2 a backup sends nothing", func(x *trial) {
			x.deviates("without a priority it greets, so that the master knows of it")
			x.greets = true
			x.hear(lowerHost, 100, time.Second)
			x.expect(backup, down100, 0)
		}},
		{"6.4.3 shutdown of a master: send priority 0", func(x *trial) {
			x.deviates("it serves until its successor advertises, so clients notice nothing")
			x.becomeMaster()
			x.leave(x.now)
			x.expect(leaving, 1350*time.Millisecond, 0)
			x.hear(lowerHost, 100, time.Second)
			x.expectEnded()
		}},
		{"6.4.3 the advert timer fires: advertise", func(x *trial) {
			x.becomeMaster()
			x.pass(time.Second - 1)
			x.expect(master, 1)
			x.pass(1)
			x.expect(master, time.Second, 100)
		}},
		{"6.4.3 priority 0: advertise at once", func(x *trial) {
			x.becomeMaster()
			x.hear(higherHost, 0, time.Second)
			x.expect(master, time.Second, 100)
			x.expectAnnouncement(false)
		}},
		{"6.4.3 a higher priority: be a backup with its interval", func(x *trial) {
			x.deviates("a last advert lets the winner correct the neighbours")
			x.becomeMaster()
			x.hear(lowerHost, 101, slow)
			x.expect(backup, 4*down100, 1)
		}},
		{"6.4.3 the same priority from a higher address: be a backup", func(x *trial) {
			x.deviates("as above")
			x.becomeMaster()
			x.hear(higherHost, 100, time.Second)
			x.expect(backup, down100, 1)
		}},
		{"6.4.3 the same priority from a lower address: advertise at once", func(x *trial) {
			x.deviates("it also tells the neighbours again")
			x.becomeMaster()
			x.hear(lowerHost, 100, time.Second)
			x.expect(master, time.Second, 100)
			x.expectAnnouncement(true)
		}},
		{"6.4.3 a lower priority: advertise at once", func(x *trial) {
			x.deviates("as above")
			x.becomeMaster()
			x.hear(higherHost, 99, time.Second)
			x.expect(master, time.Second, 100)
			x.expectAnnouncement(true)
		}},
		{"6.4.3 the priority of a master is fixed", func(x *trial) {
			x.deviates("without a priority, one that has heard no master begins low, so the older of two stays")
			x.greets = true
			x.now = x.deadline
			x.tick(x.now)
			x.expect(master, time.Second, 40)
			x.hear(lowerHost, 0, time.Second)
			x.expect(master, time.Second, 100)
		}},
	} {
		t.Run(rule.name, func(t *testing.T) {
			rule.test(newBackup(t, 100))
		})
	}
}

func TestTheOwnerIgnoresWeightsAndResignsWithPriorityZero(t *testing.T) {
	x := newBackup(t, ownerPriority)
	x.setEligibility(x.now, eligibility{Known: true, Weight: -20})
	x.becomeMaster()
	x.hear(higherHost, highestPriority, time.Second)
	x.expect(master, time.Second, ownerPriority)

	x.resign("a check is down")
	x.expect(backup, time.Second, noPriority)
}

func TestPreemptionLeavesANewKeepalivedMasterTime(t *testing.T) {
	for _, every := range []time.Duration{100 * time.Millisecond, time.Second} {
		for _, priority := range []uint8{unfitPriority, usualPriority} {
			x := newBackup(t, ownerPriority)
			x.preferred = true
			x.hear(lowerHost, priority, every)
			first := x.now

			// Further adverts must not postpone the takeover.
			for x.role == backup && x.now.Sub(first) < time.Second {
				x.hear(lowerHost, priority, every)
				x.tick(x.now)
			}

			if waited := x.now.Sub(first); waited < 100*time.Millisecond || waited > 110*time.Millisecond {
				t.Errorf("priority %d every %v: preempted after %v, want 100 to 110 ms", priority, every, waited)
			}
		}
	}
}

func TestAnIncompleteBackupPreemptsOnlyByWeights(t *testing.T) {
	for _, isWeighted := range []bool{false, true} {
		x := newBackup(t, 100)
		x.preferred = true
		x.setEligibility(x.now, eligibility{Known: true, Incomplete: true, Weighted: isWeighted})

		x.hear(lowerHost, 80, time.Second)

		expect(t, "it preempts", x.wait.outranked, isWeighted)
	}
}

func TestABackupThatLacksAVirtualServerRelievesOnlyAnUnfitMaster(t *testing.T) {
	x := newBackup(t, 100)
	x.preferred = true
	x.setEligibility(x.now, eligibility{Known: true, Incomplete: true})
	x.hear(lowerHost, 99, time.Second)
	x.expect(backup, down100)

	x.hear(lowerHost, unfitPriority, time.Second)
	x.expect(backup, keepalivedPause+skew100/4)
}
