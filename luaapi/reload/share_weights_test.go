//go:build !mutate

package reload

import (
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

func TestShareBoundsTheWritesForWeights(t *testing.T) {
	servertest.Slow(t)
	const weight = `local function weight() return probe("w") and 9 or math.random(100) end` + "\n"
	const advise = `if probe(rs.ip:sub(-1)) then return true, "", weight() end return false`
	fast := edit(sharedWeb, `every = "1s"`, `every = "250ms"`)
	for name, policy := range map[string]string{
		"advised": edit(fast, "return probe(rs.ip:sub(-1))", advise),
		"assigned": fast + `every("250ms", function()
			for _, rs in ipairs(web.servers) do rs.weight = weight() end
		end)`,
	} {
		t.Run(name, func(t *testing.T) {
			onSite(t, 3, sharedWeb, func(s *site) {
				s.respond("*:w", "changing")
				s.loadEverywhere(weight + policy)
				time.Sleep(20 * time.Second)
				s.etcd.Traffic()
				time.Sleep(5 * time.Second)
				if traffic, _ := s.etcd.Traffic(); traffic.Bytes > 5*1000*len(s.lb) {
					s.Errorf("%+v in 5 s, want at most 1 kB a second from each director", traffic)
				}
				s.respond("*:1", "refused")
				time.Sleep(time.Second)
				if table := s.lb[0].table(); strings.HasPrefix(table, "1") {
					s.Errorf("the table is %q, want the failure of 1 to overtake the weights", table)
				}
				s.respond("*:w", healthy)
				s.expectTables(5*time.Second, "2=9 3=9 4=9 5=9 6=9")
			})
		})
	}
}
