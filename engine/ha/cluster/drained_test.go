package cluster_test

import (
	"testing"
	"time"

	"luavs/engine/ha/cluster"
)

// finishDrains reports all servers with overrides as drained.
func (d *director) finishDrains() {
	d.ReportDrained("web", d.Overrides.Revisions("web"))
	propagate()
}

func (d *director) drainProgress() cluster.DrainProgress {
	return d.DrainProgress("web")(keyOf(0).Name)
}

func TestADrainIsPendingUntilEachDirectorHasFollowedItsLastOverride(t *testing.T) {
	withEither(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		put(lb1.Overrides, 0, "1")
		propagate()
		c.expect("pending at first", lb1.drainProgress().Pending, "[lb1 lb2]")

		lb1.finishDrains()
		c.expect("pending after one report", lb1.drainProgress().Pending, "[lb2]")

		lb2.finishDrains()
		c.expect("progress after both", lb1.drainProgress(), cluster.DrainProgress{})

		put(lb1.Overrides, 0, "2")
		c.expect("pending right after a new override", lb1.drainProgress().Pending, "[lb1 lb2]")
		propagate()
		c.expect("pending once that has arrived", lb1.drainProgress().Pending, "[lb1 lb2]")

		lb2.finishDrains()
		c.expect("pending after a new report", lb1.drainProgress().Pending, "[lb1]")
	})
}

func TestADrainIsPendingOnlyOnTheDirectorsThatHoldTheVIP(t *testing.T) {
	withEither(t, func(c *testCluster) {
		c.adjust = func(o *cluster.Options) { o.VIPsOf = func(string) []string { return []string{"vip"} } }
		lb1, lb2 := c.joinTwo()
		put(lb1.Overrides, 0, "1")
		lb1.ReportVIPs(map[string]cluster.VIPState{"vip": cluster.VIPUnknown, "other": cluster.VIPHeld})
		propagate()
		c.expect("without a master", lb1.drainProgress(), cluster.DrainProgress{Pending: []string{"lb1", "lb2"}})

		lb2.ReportVIPs(map[string]cluster.VIPState{"vip": cluster.VIPHeld})
		propagate()
		c.expect("on the backup", lb1.drainProgress(), cluster.DrainProgress{Pending: []string{"lb2"}, IsElsewhere: true})
		c.expect("on the master", lb2.drainProgress(), cluster.DrainProgress{Pending: []string{"lb2"}})

		lb2.finishDrains()
		lb1.stop()
		propagate()
		c.expect("drains on a stopped backup", lb2.DrainsElsewhere("web", keyOf(0).Name), false)
	})
}

func TestAReportOfADrainCanBeWithdrawn(t *testing.T) {
	withEither(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		put(lb1.Overrides, 0, "1")
		propagate()
		lb2.finishDrains()

		lb2.ReportDrained("web", nil)
		propagate()

		c.expect("pending", lb1.drainProgress().Pending, "[lb1 lb2]")
	})
}

func TestAStoppedDirectorLeavesADrainInDoubtForTenMinutes(t *testing.T) {
	withEither(t, func(c *testCluster) {
		// A long lease needs few renewals.
		c.spec.Lease = time.Hour
		lb1, lb2 := c.joinTwo()

		lb2.stop()
		time.Sleep(10*time.Minute - time.Second)
		c.expect("doubts just before", len(lb1.drainProgress().Unknown), 1)

		time.Sleep(2 * time.Second)
		c.expect("doubts just after", lb1.drainProgress().Unknown, "[]")
	})
}

func TestADirectorThatIsCutOffDoubtsADrain(t *testing.T) {
	withEither(t, func(c *testCluster) {
		lb1, _ := c.joinTwo()

		c.cut(lb1)

		c.expect("doubts", len(lb1.drainProgress().Unknown), 1)
	})
}
