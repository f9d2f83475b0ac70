//go:build kernel && soak

package e2e

import (
	"fmt"
	"testing"
	"time"
)

// The test in this file is a measurement, which `make bench-schedulers` runs.

const scheduledPool = `virtual_server "10.0.0.1:80" {
  scheduler = %q, check = check.tcp {}, %s,
  real_server "192.168.0.1:80" { weight = 20 },
  real_server "192.168.0.2:80" { weight = 20 },
  real_server "192.168.0.3:80" { weight = 20, tags = { canary = true } },
}`

// TestKernelSchedulerShares measures the share of new connections that one of three servers gets after it has joined.
func TestKernelSchedulerShares(t *testing.T) {
	features := map[string]string{"slow_start": `slow_start = "40s"`, "canary": `policy = policy.canary { share = "10%" }`}
	for feature, setting := range features {
		for _, clients := range []demand{shortConnections(20), {20, 5 * time.Second}} {
			for _, scheduler := range []string{"wlc", "wrr", "sed"} {
				t.Run(fmt.Sprint(feature, "/", clients.stays, "/", scheduler), func(t *testing.T) {
					onBothDataPlanes(t, func(s *recipeSite) {
						d := s.runAlone(recipe(fmt.Sprintf(scheduledPool, scheduler, setting)))
						d.luavs.order("maintenance", "192.168.0.3")
						s.clients.send(clients, time.Minute)
						d.luavs.order("resume", "192.168.0.3", "--wait")
						got := s.clients.send(clients, 20*time.Second)
						got.expectAllServed()
						printRow(s.t.Name(), fmt.Sprintf("%.0f%%", got.percent("web3")))
					})
				})
			}
		}
	}
}
