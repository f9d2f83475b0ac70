//go:build kernel

package e2e

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// Where a recipe says that clients leave a server, those with keep-alive must leave it too. The servers of these stories
// never close a connection, even while they fail.

const (
	// timeToNotice is enough for checks or a job to see a change, and for a failed server to lose its connections.
	timeToNotice = 25 * time.Second

	// timeToDeselect adds the time for which a healthy server keeps them.
	timeToDeselect = timeToNotice + 30*time.Second
)

func TestExtendedKernelRecipePoolLeavesTheSorryServer(t *testing.T) {
	onBothDataPlanes(t, func(s *recipeSite) {
		s.runAlone(readmeRecipe(s.t))
		pool := s.clients.openPool("web1")

		s.fail("web1", "web2")
		pool.expectMove(timeToNotice, "sorry")

		s.repair("web1", "web2")
		pool.expectMove(timeToDeselect, "web1", "web2")
	})
}

func TestExtendedKernelRecipePoolFollowsBackups(t *testing.T) {
	shown := recipeOnPage(t, "docs/reference/policies.md", "backups")
	r := shown.with(t, "10.0.0.2", "10.0.0.1", "192.168.1.1", "192.168.0.3", "192.168.1.2", "192.168.0.4")
	onBothDataPlanes(t, func(s *recipeSite) {
		s.runAlone(r)
		pool := s.clients.openPool("web1")

		s.fail("web1", "web2")
		pool.expectMove(timeToNotice, "web3", "web4")

		s.fail("web3", "web4")
		pool.expectMove(timeToNotice, "sorry")

		s.repair("web1", "web2")
		pool.expectMove(timeToDeselect, "web1", "web2")
	})
}

func TestExtendedKernelRecipePoolFollowsBlueGreen(t *testing.T) {
	r := recipeOfExample(t, "blue-green")
	onBothDataPlanes(t, func(s *recipeSite) {
		d := s.runAlone(r)
		pool := s.clients.openPool("web1")

		s.policy("web.lua", string(r.with(s.t, `active = "blue"`, `active = "green"`)))
		d.luavs.order("reload")
		s.clients.sendUntil(shortConnections(2), "web3")
		pool.expectSomeOn("web1")
		pool.expectMove(timeToDeselect, "web3", "web4")

		s.fail("web3", "web4")
		pool.expectMove(timeToNotice, "web1", "web2")
	})
}

func TestExtendedKernelRecipePoolLeavesForMaintenance(t *testing.T) {
	// The window must not disturb the story, and one report has to last for all of it.
	r := recipeOfExample(t, "maintenance").with(t, "0 2 * * 0", distantCron(), `"30s"`, `"1h"`)
	onBothDataPlanes(t, func(s *recipeSite) {
		s.startAgents()
		d := s.runAlone(r.with(s.t, "/etc/luavs/maintenance", s.dir))
		d.luavs.order("report", "web3", "pass")
		pool := s.clients.openPool("web1")

		err := os.WriteFile(filepath.Join(s.dir, "web1"), []byte("new disk"), 0o644)
		if err != nil {
			s.t.Fatal(err)
		}
		pool.expectMove(timeToNotice, "web2", "web3")

		pool.expectSomeOn("web2")
		s.fail("web2")
		pool.expectMove(timeToNotice, "web3")
	})
}

func TestExtendedKernelRecipePoolLeavesAFailedCanary(t *testing.T) {
	r := recipeOfExample(t, "canary").with(t, `"5%"`, `"50%"`)
	onBothDataPlanes(t, func(s *recipeSite) {
		s.runAlone(r)
		pool := s.clients.openPool("web4")

		s.fail("web4")
		pool.expectMove(timeToNotice, "web1", "web2", "web3")
	})
}

func TestExtendedKernelRecipePoolFollowsACanaryRollback(t *testing.T) {
	r := recipeOfExample(t, "canary-rollout").with(t, `every("1m"`, `every("2s"`, `"5%", "25%", `, "")
	onBothDataPlanes(t, func(s *recipeSite) {
		s.startPrometheus(0)
		s.runAlone(r)
		pool := s.clients.openPool("web3")

		s.setSamples(0.5)
		pool.expectMove(timeToDeselect, "web1", "web2")
	})
}

func TestExtendedKernelRecipePoolLeavesAnOpenCircuit(t *testing.T) {
	onBothDataPlanes(t, func(s *recipeSite) {
		s.runAlone(recipeOfExample(s.t, "circuit-breaker"))
		pool := s.clients.openPool("web1")

		s.pages.Store("web1/stats", `{"error_rate": 0.3}`)
		pool.expectMove(timeToNotice, "web2", "web3")
	})
}

// runProduction runs the production example without HTTPS, which the site lacks. Nothing receives its alerts.
func runProduction(s *recipeSite) {
	r := recipeOfExample(s.t, "production").with(s.t, `serve("https"`, `-- serve("https"`)
	if slices.Contains(s.lb[0].runFlags, "proxy") {
		r = r.with(s.t, "sync =", "-- sync =")
	}
	s.policy("sorry.html", "sorry page")
	s.policy("secrets.yaml", `{ pager_url: "http://127.0.0.1:1/", pager_key: key, chat_url: "http://127.0.0.1:1/" }`)
	for _, d := range s.lb {
		s.sh("ip netns exec %s sysctl -qw net.ipv4.ip_forward=1", d.name)
		d.runFlags = append(d.runFlags, "--allow-files", "/proc/sys/net")
	}
	s.deploy(recipe(s.withSecret(string(r))), s.lb[:]...)
}

func TestExtendedKernelRecipePoolInProduction(t *testing.T) {
	onBothDataPlanes(t, func(s *recipeSite) {
		runProduction(s)
		pool := s.clients.openPool("web1")

		s.fail("web1")
		pool.expectMove(timeToNotice, "web2", "web3", "web4")

		for _, name := range []string{"web1", "web2", "web3", "web4"} {
			s.stop(name)
		}
		pool.expectMove(timeToNotice, "sorry page")

		s.startWeb("web2")
		pool.expectMove(timeToNotice, "web2")
	})
}
