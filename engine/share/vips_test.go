package share_test

import (
	"testing"

	"luavs/engine/share"
)

func TestDirectorsTellEachOtherTheirVIPs(t *testing.T) {
	withEither(t, func(c *cluster) {
		lb1, lb2 := c.joinTwo()
		c.expect("is unknown at first", lb1.Status().VIPReports[0].States == nil, true)

		for _, states := range []map[string]share.VIPState{{}, {"10.0.0.1": share.VIPHeld}, {"10.0.0.1": share.VIPVacant}} {
			lb2.ReportVIPs(states)
			propagate()
			reports := lb1.Status().VIPReports
			c.expect("reports", reports, []share.VIPReport{{IsCurrent: true, States: states}})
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
		c.expect("reports after a clean stop", reports, []share.VIPReport{{StoppedAt: reports[0].StoppedAt}})
	})
}
