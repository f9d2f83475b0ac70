//go:build !mutate

package reload

import (
	"fmt"
	"os"
	"regexp"
	"testing"
	"time"

	"luavs/checks/servertest"
	"luavs/ipvs"
)

// capacityPair returns a policy for a pair with the monitor of the production example, whose store is then shared. Its
// pager records the kind of each message. Without a vrrp, each director reports what it sees, so none can hide a fault.
func capacityPair(t *testing.T) string {
	example, err := os.ReadFile("../../examples/production/policy.lua")
	must(t, err)
	monitor := regexp.MustCompile(`(?ms)^monitor "farm" .*?^}`).Find(example)
	return sharePair + webWith(slowProbeCheck) + `
		local ports, address, vip = { web }, "%s:%d", "10.0.0.1"
		notify.call { services = "*", min_severity = "critical", function(message) did(message.kind) end }
	` + string(monitor) + "\n"
}

func TestAPairKeepsTheCapacityPageOpenUntilTheShortageEnds(t *testing.T) {
	servertest.Slow(t)
	policy := capacityPair(t)
	for _, pause := range []time.Duration{time.Minute, 4 * time.Minute} {
		t.Run(fmt.Sprint("reboots of ", pause), func(t *testing.T) {
			onSite(t, 2, policy, func(s *site) {
				s.respond("*:[1-5]", "refused")
				s.expectActions(5*time.Minute, "")
				s.expectActions(2*time.Minute, ". problem, . problem")

				s.lb[0].drain(1)
				for _, d := range s.lb {
					d.stop()
					time.Sleep(pause)
					d.Memory = ipvs.NewMemory()
					d.start()
					s.expectActions(2*time.Minute, "")
				}

				// A director that was cut off has timed the shortage by itself, and the last write wins.
				s.lb[1].load(policy + onReload(`store.set("short_since", time.now(), { ttl = "3m" })`))
				s.expectActions(time.Minute, "")

				s.respond("*", healthy)
				s.expectActions(2*time.Minute, ". resolved, . resolved")
			})
		})
	}
}
