//go:build !race || extended

package reload

import (
	"strings"
	"testing"
	"time"
)

func TestShareBoundsTheWritesForWeights(t *testing.T) {
	const weight = `local function weight() return probe("w") and 9 or math.random(100) end` + "\n"
	fast := strings.Replace(sharedWeb, `every = "1s"`, `every = "250ms"`, 1)
	for name, policy := range map[string]string{
		"advised":  strings.Replace(fast, "return probe(rs.ip:sub(-1))", `if probe(rs.ip:sub(-1)) then return true, "", weight() end return false`, 1),
		"assigned": fast + `every("250ms", function() for _, rs in ipairs(web.servers) do rs.weight = weight() end end)`,
	} {
		t.Run(name, func(t *testing.T) {
			onSite(t, 3, sharedWeb, func(s *site) {
				s.answer("*:w", "changing")
				for _, d := range s.lb {
					d.load(weight + policy)
				}
				time.Sleep(20 * time.Second)
				s.etcd.Traffic()
				time.Sleep(5 * time.Second)
				if traffic, _ := s.etcd.Traffic(); traffic.Bytes > 5*1000*len(s.lb) {
					s.Errorf("%+v in 5 s, want at most 1 kB a second from each director", traffic)
				}
				s.answer("*:1", "refused")
				time.Sleep(time.Second)
				if table := s.lb[0].table(); strings.HasPrefix(table, "1") {
					s.Errorf("a failure waits for weights: %s", table)
				}
				s.answer("*:w", "")
				s.after(5*time.Second, "2=9 3=9 4=9 5=9 6=9")
			})
		})
	}
}
