package vrrp

import (
	"testing"
	"time"
)

func TestAMasterThatFailsOpenYieldsOnlyToABackupThatKeepsDoingBetter(t *testing.T) {
	always := func(int) bool { return true }
	never := func(int) bool { return false }
	rarely := func(second int) bool { return second%15 == 0 }
	mostly := func(second int) bool { return !rarely(second) }
	for _, tt := range []struct {
		name                       string
		masterPasses, backupPasses func(second int) bool
		seconds                    int
		wantsToYield               bool
	}{
		{"a bad link", never, always, 21, true},
		{"too soon", never, always, 20, false},
		{"the backup fails afterwards", never, func(second int) bool { return second < 30 }, 60, true},
		{"the link is repaired", func(second int) bool { return second > 30 }, always, 60, false},
		{"all servers are slow", never, never, 60, false},
		{"a surge that the master feels more", rarely, always, 60, false},
		{"a surge that the backup feels less", never, mostly, 60, false},
	} {
		spec := testSpec(3)
		holder, peer := newTestInstance(spec, host(3)), newTestInstance(spec, host(2))
		holder.socket = &sharedSocket{conn: silentConn{}}
		peer.machine.role = backup
		now := time.Now()

		for second := range tt.seconds {
			holder.follow(assignment{Spec: spec, Fitness: fitness{Known: true, OnlyFailsOpen: !tt.masterPasses(second)}})
			peer.follow(assignment{Spec: spec, Fitness: fitness{Known: true, SomePass: tt.backupPasses(second)}})
			holder.receive(now, peer.encode(host(3), noPriority))
			now = now.Add(time.Second)
		}

		expect(t, tt.name, !holder.ownFitness().isEligible(), tt.wantsToYield)
	}
}

func TestADirectorThatOnlyFailsOpenPreemptsOnlyByWeights(t *testing.T) {
	expect(t, "without weights", fitness{OnlyFailsOpen: true}.allowsPreemption(), false)
	expect(t, "with weights", fitness{OnlyFailsOpen: true, Weighted: true}.allowsPreemption(), true)
}
