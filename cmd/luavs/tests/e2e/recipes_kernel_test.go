//go:build kernel

package e2e

import (
	"syscall"
	"testing"
	"time"
)

// The policies that we show must keep their promises to real clients, on both data planes. A story may scale times
// and thresholds down, but changes no other setting. Its periods cost little, because the guest skips idle time.

// At the middle rate, the README's policy neither adds nor removes its spare, so a wrong removal lasts.
var (
	readmeBusy   = demand{20, time.Second}
	readmeMiddle = demand{5, time.Second}
	readmeQuiet  = demand{0.5, time.Second}
)

// readmeCooldown is enough for a rate to fall, and for the policy to act on that.
const readmeCooldown = time.Minute

// readmeRecipe also moves the backup job to a time at which it cannot disturb a story.
func readmeRecipe(t *testing.T) recipe {
	later := `"` + distantCron() + `"`
	shown := recipeOnPage(t, "README.md", "connection_rate")
	return shown.with(t, "> 500", "> 12", "< 100", "< 2", `"10s"`, `"3s"`, `"0 3 * * *"`, later)
}

func expectSpareStays(s *recipeSite) {
	s.t.Helper()
	s.clients.send(readmeMiddle, 30*time.Second).expectAllServed()
	s.clients.send(readmeMiddle, 10*time.Second).expect("web3", 10, 70)
}

func expectSpareLeaves(s *recipeSite) {
	s.t.Helper()
	s.clients.send(readmeQuiet, readmeCooldown).expectAllServed()
	s.clients.send(readmeMiddle, 5*time.Second).expect("web3", 0, 0)
}

func TestExtendedKernelRecipeReadmeAlone(t *testing.T) {
	onBothDataPlanes(t, func(s *recipeSite) {
		d := s.runAlone(readmeRecipe(s.t))
		s.clients.send(readmeMiddle, 10*time.Second).expect("web3", 0, 0)
		s.clients.sendUntil(readmeBusy, "web3")

		d.signal(syscall.SIGTERM)
		d.startLuaVS()
		s.clients.awaitService()
		expectSpareStays(s)
		expectSpareLeaves(s)

		d.luavs.order("jobs", "--run", "backup")
		s.expectSSH("192.168.0.2 backup")
		s.clients.sendUntil(readmeMiddle, "web2")
	})
}

func TestExtendedKernelRecipeReadmeKeepsTheLastServer(t *testing.T) {
	onBothDataPlanes(t, func(s *recipeSite) {
		s.stop("web1")
		d := s.runAlone(readmeRecipe(s.t))
		d.says("only 0 of the other servers", "jobs", "--run", "backup")
		s.clients.send(readmeMiddle, 5*time.Second).expect("web2", 100, 100)

		s.clients.sendUntil(readmeBusy, "web3")
		s.stop("web2")
		s.clients.send(readmeQuiet, readmeCooldown)
		s.clients.send(readmeMiddle, 5*time.Second).expect("web3", 100, 100)

		s.stop("web3")
		s.clients.sendUntil(readmeMiddle, "sorry")
	})
}

func TestKernelRecipeReadmeOnAPair(t *testing.T) {
	onBothDataPlanes(t, func(s *recipeSite) {
		master, backup := s.runOnPair(readmeRecipe(s.t))
		s.clients.sendUntil(readmeBusy, "web3")
		expectSpareStays(s)

		master.luavs.order("yield", "web")
		backup.awaitServing()
		s.clients.awaitService()
		expectSpareStays(s)
		expectSpareLeaves(s)

		s.stop("web1")
		s.clients.send(readmeQuiet, 20*time.Second)
		s.expectSSH("192.168.0.1 sudo systemctl restart app")
	})
}

// expectSlowStart returns web2 to a busy site. In the first half of its 30 seconds, it must get at most three quarters
// of its full percentage.
func expectSlowStart(t *testing.T, r recipe, full float64) {
	const half = 15 * time.Second
	onBothDataPlanes(t, func(s *recipeSite) {
		s.startAgents()
		d := s.runAlone(r)
		d.luavs.order("maintenance", "192.168.0.2")
		s.clients.send(shortConnections(20), half).expect("web2", 0, 0)

		d.luavs.order("resume", "192.168.0.2", "--wait")
		s.clients.send(shortConnections(20), half).expect("web2", 1, full*3/4)
		s.clients.send(shortConnections(2), half).expectAllServed()
		s.clients.send(shortConnections(5), half).expect("web2", full-5, full+5)
	})
}

func TestExtendedKernelRecipeSlowStart(t *testing.T) {
	expectSlowStart(t, recipeOnPage(t, "docs/reference/checks.md", "slow_start"), 50)
}

func TestExtendedKernelRecipeSlowStartAfterKeepalived(t *testing.T) {
	expectSlowStart(t, recipeOnPage(t, "docs/migration/keepalived.md", "slow_start"), 50)
}

func TestExtendedKernelRecipeStopFlapping(t *testing.T) {
	expectSlowStart(t, recipeOfExample(t, "stop-flapping").with(t, `"1m"`, `"30s"`), 25)
}

func TestExtendedKernelRecipeCanary(t *testing.T) {
	for name, r := range map[string]recipe{
		"manual":  recipeOnPage(t, "docs/reference/policies.md", "policy.canary"),
		"example": recipeOfExample(t, "canary"),
	} {
		t.Run(name, func(t *testing.T) {
			onBothDataPlanes(t, func(s *recipeSite) {
				d := s.runAlone(r)
				s.clients.send(shortConnections(40), 10*time.Second).expect("web4", 3, 7)

				s.policy("web.lua", string(r.with(s.t, `"5%"`, `"25%"`)))
				d.luavs.order("reload")
				s.clients.send(shortConnections(40), 4*time.Second).expect("web4", 20, 30)
			})
		})
	}
}

func TestExtendedKernelRecipeCanaryRollout(t *testing.T) {
	// Each step takes 20 seconds.
	r := recipeOfExample(t, "canary-rollout").with(t, `every("1m"`, `every("2s"`)
	onBothDataPlanes(t, func(s *recipeSite) {
		s.startPrometheus(0)
		d := s.runAlone(r)
		for _, share := range []float64{5, 25, 50} {
			s.clients.send(shortConnections(2), 3*time.Second).expectAllServed()
			s.clients.send(shortConnections(20), 10*time.Second).expect("web3", share-3, share+3)
			s.clients.send(shortConnections(2), 7*time.Second).expectAllServed()
		}

		s.setSamples(0.5)
		s.clients.send(shortConnections(2), 5*time.Second).expectAllServed()
		s.clients.send(shortConnections(20), 3*time.Second).expect("web3", 0, 0)

		s.setSamples(0)
		d.signal(syscall.SIGTERM)
		d.startLuaVS()
		s.clients.awaitService()
		s.clients.send(shortConnections(20), 5*time.Second).expect("web3", 0, 0)
	})
}

func TestExtendedKernelRecipeDeclaredWeights(t *testing.T) {
	onBothDataPlanes(t, func(s *recipeSite) {
		s.runAlone(recipeOnPage(s.t, "README.md", "weight = 3"))
		s.clients.send(shortConnections(20), 20*time.Second).expect("web2", 65, 85)
		s.clients.send(demand{20, 2 * time.Second}, 10*time.Second).expect("web2", 65, 85)
	})
}

func TestExtendedKernelRecipeLoadWeights(t *testing.T) {
	r := recipeOfExample(t, "load-weights").with(t, `"15s"`, `"1s"`)
	onBothDataPlanes(t, func(s *recipeSite) {
		s.startPrometheus(0.1, 0.4, 0.5)
		s.runAlone(r)
		s.clients.send(shortConnections(2), 5*time.Second).expectAllServed()
		s.clients.send(shortConnections(20), 25*time.Second).expect("web1", 5, 15)

		s.setSamples(0.4, 0.3, 0.3)
		s.clients.send(shortConnections(2), 5*time.Second).expectAllServed()
		s.clients.send(shortConnections(20), 8*time.Second).expect("web1", 35, 45)
	})
}

func TestExtendedKernelRecipeWeightsByConnections(t *testing.T) {
	// A connection costs its server a quarter of its weight.
	r := recipeOnPage(t, "docs/reference/policies.md", "active_connections").with(t, "/ 10", "/ 0.04")
	onBothDataPlanes(t, func(s *recipeSite) {
		s.stop("web2")
		s.runAlone(r)
		for range 3 {
			s.clients.connect(time.Hour)
		}
		s.startWeb("web2")
		s.clients.send(demand{rate: 1}, 30*time.Second).expectAllServed()
		s.clients.send(demand{rate: 20}, 20*time.Second).expect("web1", 5, 30)

		// Clients are still served when every server is beyond the formula's range.
		for range 30 {
			s.clients.connect(time.Hour)
		}
		s.clients.send(demand{rate: 1}, 30*time.Second).expectAllServed()
	})
}

func TestExtendedKernelRecipeOverflow(t *testing.T) {
	r := recipeOnPage(t, "docs/reference/policy-functions.md", "active_connections").with(t, "< 100", "< 3")
	onBothDataPlanes(t, func(s *recipeSite) {
		s.runAlone(r)
		few := demand{rate: 1}
		s.clients.send(few, 10*time.Second).expect("web1", 100, 100)
		s.clients.connect(time.Hour)
		s.clients.connect(time.Hour)
		_, onFirst := s.clients.connect(time.Hour)
		s.clients.sendUntil(few, "web2")
		_, onSecond := s.clients.connect(time.Hour)

		s.clients.send(few, time.Minute).expect("web2", 100, 100)
		if serverBehind(onFirst) != "web1" {
			s.t.Fatal("the full server has lost a connection")
		}

		onFirst.Close()
		s.clients.sendUntil(few, "web1")
		s.clients.send(few, time.Minute).expect("web1", 70, 100)
		if serverBehind(onSecond) != "web2" {
			s.t.Fatal("the second server has lost a connection")
		}
	})
}

// The manual describes upper_threshold without a policy of its own, so this story adds the field to one.
func TestExtendedKernelRecipeUpperThreshold(t *testing.T) {
	r := recipeOnPage(t, "README.md", "weight = 3").with(t, "weight = 3", "weight = 3, upper_threshold = 20")
	onBothDataPlanes(t, func(s *recipeSite) {
		s.runAlone(r)
		s.clients.send(shortConnections(10), 10*time.Second).expect("web2", 15, 25)
		// Closed connections count until they expire.
		s.clients.send(shortConnections(2), 10*time.Second).expect("web2", 0, 0)
		s.clients.sendUntil(shortConnections(0.5), "web2")
	})
}

func TestExtendedKernelRecipeCircuitBreaker(t *testing.T) {
	onBothDataPlanes(t, func(s *recipeSite) {
		s.runAlone(recipeOfExample(s.t, "circuit-breaker"))
		s.pages.Store("web1/stats", `{"error_rate": 0.3}`)
		s.clients.send(shortConnections(2), 15*time.Second).expectAllServed()
		s.clients.send(shortConnections(5), 10*time.Second).expect("web1", 0, 0)

		s.pages.Store("web1/stats", `{"error_rate": 0.1}`)
		s.clients.sendUntil(shortConnections(1), "web1")
	})
}

func TestExtendedKernelRecipeControlLoop(t *testing.T) {
	r := recipeOfExample(t, "control-loop").with(t, "10.10.31.100", "10.0.0.1", "192.168.31.103", "192.168.0.9", "192.168.31.10", "192.168.0.")
	for name, rate := range map[string]float64{"quiet": 4, "busy": 120} {
		t.Run(name, func(t *testing.T) {
			onBothDataPlanes(t, func(s *recipeSite) {
				const restart = "192.168.0.1 -t sudo systemctl restart httpd"
				few := shortConnections(2)
				s.runAlone(r)
				hung := s.hang("web1")
				s.clients.send(shortConnections(rate), 5*time.Second)
				s.clients.send(few, 20*time.Second).expect("web2", 100, 100)
				s.expectSSH(restart)

				// A server that was stopped on purpose is not restarted.
				s.stop("web2")
				s.clients.sendUntil(few, "sorry")
				s.clients.send(few, 15*time.Second).expect("sorry", 100, 100)
				s.expectSSH(restart)

				hung.Close()
				s.startWeb("web1")
				s.clients.sendUntil(few, "web1")
				s.clients.send(few, 5*time.Second).expect("web1", 100, 100)
			})
		})
	}
}
