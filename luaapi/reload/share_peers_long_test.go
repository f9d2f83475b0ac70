//go:build !mutate

package reload

import (
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/internal/testkit/servertest"
)

func TestPeersReviveNothingAfterAWeek(t *testing.T) {
	servertest.Slow(t)
	onSite(t, 2, idlePair, func(s *site) {
		s.lb[1].maintain(1)
		s.lb[1].setWeight(2, 5)
		s.lb[1].add(7)
		s.lb[1].drain(3)
		s.expectTables(time.Second, "2=5 4 5 6 7")

		s.lb[1].kill()
		s.lb[0].resume(1)
		s.lb[0].setWeight(2, 1)
		s.lb[0].remove(7)
		s.lb[0].stop()
		time.Sleep(7 * day)
		s.lb[0].start()
		time.Sleep(untilDeletionsAreForgotten)
		key := cluster.Key{Topic: "tcp 10.0.0.1:80", Name: "10.1.0.1:80/mark/operator"}
		if r, known := s.lb[0].group.Overrides.Get(key); known {
			s.Fatalf("the resume is still known, so this proves nothing: %+v", r)
		}
		s.lb[0].stop()
		// This director is alone, so it applies its old commands.
		s.lb[1].start()
		s.expectTables(5*time.Second, "2=5 4 5 6 7")

		s.forgetTables()
		s.lb[0].start()
		s.expectTables(10*time.Second, "1 2 4 5 6")
		tables := s.lb[0].takeTables()
		if len(tables) > 1 {
			s.Fatalf("the director that stayed has had %q, want at most one table", tables)
		}
	})
}

func TestPeersReportTheirDrains(t *testing.T) {
	servertest.Slow(t)
	onSite(t, 2, idlePair, func(s *site) {
		s.lb[1].connectToFirst(3)
		s.lb[0].drain(1)
		s.lb[0].expectDrainOfFirst(5*time.Second, "1", "")
		s.lb[1].expectDrainOfFirst(0, "1", "")

		s.lb[1].connectToFirst(0)
		s.lb[0].expectDrainOfFirst(5*time.Second, "", "")

		s.lb[1].cut(true)
		s.lb[0].resume(1)
		s.lb[0].drain(1)
		// The report on the earlier drain does not count.
		s.lb[0].expectDrainOfFirst(2*time.Second, "1", "")
		s.lb[0].expectDrainOfFirst(11*time.Minute, "", "commands do not reach 1")

		s.lb[1].cut(false)
		s.lb[0].expectDrainOfFirst(5*time.Second, "", "")

		s.lb[1].stop()
		s.lb[0].expectDrainOfFirst(9*time.Minute, "", "1 has recently stopped")
		s.lb[0].expectDrainOfFirst(2*time.Minute, "", "")
	})
}

func TestPeersBoundTheChangesOfComputedWeights(t *testing.T) {
	servertest.Slow(t)
	onSite(t, 2, idlePair, func(s *site) {
		s.lb[0].load(idlePair + `local n = 1
			every("100ms", function() n = n + 1 for i = 1, 3 do web.servers[i].weight = n end end)`)
		time.Sleep(30 * time.Second)
		if writes := s.lb[0].group.Status().Writes; writes < 100 || writes > 400 {
			s.Fatalf("%d of 900 weights were sent, want 100 to 400", writes)
		}
		s.lb[0].expectPeer(cluster.PeerBehind)

		s.lb[0].drain(4)
		time.Sleep(200 * time.Millisecond)
		if table := s.lb[1].table(); slices.Contains(strings.Fields(table), "4") {
			s.Fatalf("the peer has %q, want the drain of 4 to overtake the weights", table)
		}
	})
}
