//go:build !mutate

package reload

import (
	"fmt"
	"os"
	"regexp"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// capacityPair returns a policy for a pair with the alert of the production example. Its pager records the kind of each
// message. Without a vrrp, each director reports what it sees, so none can hide a fault.
func capacityPair(t *testing.T) string {
	example, err := os.ReadFile("../../examples/production/policy.lua")
	must(t, err)
	alert := regexp.MustCompile(`(?ms)^alert "farm" .*?^end }`).Find(example)
	return sharePair + webWith(slowProbeCheck) + `
		local ports, patience = { web }, { timeout = 30 }
		notify.call { services = "*", min_severity = "critical", function(message) did(message.kind) end }
	` + string(alert) + "\n"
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

				s.respond("*", healthy)
				s.expectActions(2*time.Minute, ". resolved, . resolved")
			})
		})
	}
}
