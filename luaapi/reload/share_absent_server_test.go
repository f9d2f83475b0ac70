//go:build !mutate

package reload

import (
	"fmt"
	"testing"
	"time"

	"luavs/engine/control/request"
)

const withoutSixth = "1 2 3 4 5"

// listedWeb has a source that lists the servers 1 to 5, and server 6 under a name unless that is empty. Several
// directors form a cluster.
func listedWeb(directors int, sixth string) string {
	servers := `"10.1.0.1", "10.1.0.2", "10.1.0.3", "10.1.0.4", "10.1.0.5"`
	if sixth != "" {
		servers += fmt.Sprintf(`, { "10.1.0.6", name = %q }`, sixth)
	}
	policy := `virtual_server "10.0.0.1:80" { servers_from = source.lua { function() return {` + servers + `} end } }`
	if directors > 1 {
		return withLongLease(shareCluster) + policy
	}
	return policy
}

// listSixth loads listedWeb on all directors, and gives it time to take effect.
func (s *site) listSixth(name string) {
	s.loadEverywhere(listedWeb(len(s.lb), name))
	time.Sleep(time.Minute)
}

// dropSixthInMaintenance puts server 6 in maintenance, and then lets its source drop it.
func (s *site) dropSixthInMaintenance() {
	s.Helper()
	s.lb[0].maintain(6)
	s.expectTables(time.Second, withoutSixth)

	s.listSixth("")
}

func TestAMarkWaitsForItsServer(t *testing.T) {
	for name, directors := range map[string]int{"alone": 1, "shared": 3} {
		t.Run(name, func(t *testing.T) {
			onSite(t, directors, listedWeb(directors, "web6"), func(s *site) {
				s.dropSixthInMaintenance()
				s.forgetTables()
				s.lb[0].restart()
				if directors > 1 {
					// A director that knows nothing of the absence sees the server first.
					fresh := s.lb[1]
					fresh.stop()
					fresh.deleteState()
					fresh.load(listedWeb(directors, "web6"))
					fresh.start()
					time.Sleep(time.Minute)
				}
				s.listSixth("web6")
				s.expectOnlyTable(0, withoutSixth)

				s.lb[directors-1].resume(6)
				s.expectTables(time.Second, allSix)

				// Another server at the same address does not get the mark.
				s.dropSixthInMaintenance()
				s.listSixth("another")
				s.expectTables(0, allSix)
				s.expectNoWrites()
			})
		})
	}
}

func TestMarksOfNamedOwnersWaitForTheirServer(t *testing.T) {
	onSite(t, 1, listedWeb(1, "web6"), func(s *site) {
		d := s.lb[0]
		d.maintain(6)
		d.command(request.Command{Do: request.DoDrain, Server: "web6", Owner: "deploy"})

		s.listSixth("")
		s.listSixth("web6")
		d.command(request.Command{Do: request.DoResume, Server: "web6", Owner: "deploy"})

		s.expectTables(time.Minute, withoutSixth)
	})
}

func TestShareAddsAServerWithItsTagsAndState(t *testing.T) {
	onSite(t, 2, sharedWeb, func(s *site) {
		s.lb[0].load(sharedWeb + `on("start", function()
			web:add("10.1.0.7:80", { tags = { tier = 1 } })
			web:add("10.1.0.8:80", { state = "maintenance" })
			web:add("10.1.0.9:80")
		end)`)
		s.lb[0].restart()
		s.expectTables(10*time.Second, allSix+" 9")
		s.lb[1].expectReport("map[tier:1]")
		s.lb[1].expectReport("added in this state")
		s.expectNoWrites()
	})
}
