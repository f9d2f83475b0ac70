package notify

import (
	"slices"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

// A director can request only maxSharedChanges relays, and the backup shares the master's limit at the pager.
func TestInAPairNewsGoesBeforeTheRestOfARefresh(t *testing.T) {
	servertest.Slow(t)
	for name, isMasterMute := range map[string]bool{"both reach the pager": false, "only the backup does": true} {
		t.Run(name, func(t *testing.T) {
			withPeers(t, 2, `refresh = "6m", batch = 1`, func(s *site) {
				open := manyOutages(maxSharedChanges + 30)
				s.setOpen(open...)
				s.run(5 * time.Minute)
				pager := &limitedPager{}
				s.lb[0].respond, s.lb[1].respond = pager.respond, pager.respond
				if isMasterMute {
					s.lb[0].failWith(errUnreachable)
				}
				s.run(2 * time.Minute)

				s.setOpen(append(open[1:], serviceDown("shop"))...)
				s.run(2 * time.Minute)

				got := pager.take()
				if !slices.Contains(got, "problem shop") || !slices.Contains(got, "resolved site1") {
					s.t.Errorf("got %q, want the page of shop and the resolution of site1", got)
				}
				if len(got) < 20 || countDistinct(got) != len(got) {
					s.t.Errorf("got %q, want a refresh that continues and repeats nothing twice", got)
				}
			})
		})
	}
}
