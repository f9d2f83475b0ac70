//go:build !mutate

package reload

import (
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

// untilDeletionsAreForgotten is a little more than the time for which directors remember a deleted record.
const untilDeletionsAreForgotten = 61 * time.Minute

func TestAnEarlierNameRevivesNoSharedValue(t *testing.T) {
	servertest.Slow(t)
	onPairAndCluster(t, func(s *site) {
		first, second := s.lb[0], s.lb[1]
		first.store("web.lua", "deleted", "1")
		first.store("web.lua", "kept", "1")
		first.renameWhileStopped("web.lua", "new.lua")
		second.renameWhileStopped("web.lua", "new.lua")
		first.values("new.lua").Delete("deleted")
		time.Sleep(untilDeletionsAreForgotten)

		first.renameWhileStopped("new.lua", "web.lua")
		first.expectStored("web.lua", "deleted", "")
		first.expectStored("web.lua", "kept", "1")

		// The second director must not mistake a new value for the one that it has left behind.
		first.store("web.lua", "deleted", "2")
		second.renameWhileStopped("new.lua", "web.lua")
		second.expectStored("web.lua", "deleted", "2")
	})
}

func TestAMarkWaitsForItsServerOnlyForAnHour(t *testing.T) {
	servertest.Slow(t)
	for name, directors := range map[string]int{"alone": 1, "shared": 3} {
		t.Run(name, func(t *testing.T) {
			onSite(t, directors, listedWeb(directors, "web6"), func(s *site) {
				s.dropSixthInMaintenance()
				time.Sleep(time.Hour)

				s.listSixth("web6")

				s.expectTables(0, allSix)
				s.expectNoWrites()
			})
		})
	}
}
