package cluster_test

import (
	"testing"

	"luavs/engine/ha/cluster"
)

func TestDirectorsTellEachOtherTheirVIPs(t *testing.T) {
	withEither(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		c.expect("is unknown at first", lb1.Status().VIPReports[0].States == nil, true)

		for _, states := range []map[string]cluster.VIPState{{}, {"10.0.0.1": cluster.VIPHeld}, {"10.0.0.1": cluster.VIPVacant}} {
			lb2.ReportVIPs(states)
			propagate()
			reports := lb1.Status().VIPReports
			c.expect("reports", reports, []cluster.VIPReport{{IsCurrent: true, States: states}})
			c.expect("is unknown", reports[0].States == nil, false)
		}

		c.cut(lb1)
		for _, report := range lb1.Status().VIPReports {
			c.expect("is current without contact", report.IsCurrent, false)
			c.expect("takes lost contact for a stop", !report.StoppedAt.IsZero(), false)
		}
		c.reconnect(lb1)

		lb2.stop()
		propagate()
		reports := lb1.Status().VIPReports
		c.expect("knows of the stop", reports[0].StoppedAt.IsZero(), false)
		c.expect("reports after a clean stop", reports, []cluster.VIPReport{{StoppedAt: reports[0].StoppedAt}})
	})
}
