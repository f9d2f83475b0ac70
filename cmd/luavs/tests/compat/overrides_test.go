package compat

import (
	"log/slog"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/daemon"
	"luavs/engine/control/request"
	"luavs/engine/health/datapath"
	"luavs/internal/testkit/hosttest"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
)

// overriddenSite is a policy whose servers get no clients, unless one is forced and the window of the other is paused.
const overriddenSite = `
virtual_server "10.0.0.1:80" {
  real_server "192.168.0.1:80" { name = "broken", check = check.lua { function() return false, "broken page" end } },
  real_server "192.168.0.2:80" { name = "resting" },
}
every("1h", { name = "nightly" }, function() end)
on("down", remedy { name = "restart", function() end })
window { name = "backup", cron = "* * * * *", duration = "1h", maintenance = { "resting" } }
`

var pausedNames = []string{"nightly", "restart", "backup"}

// Since 0.11.0, the state has the forces of servers, and the pauses of jobs, remedies and windows. A force lasts for a
// day at most, so the state is recorded and opened in virtual time, which always begins at the same moment.
func TestForcesAndPausesAreUsed(t *testing.T) {
	eachRelease(t, "overrides", func(t *testing.T, release string) {
		dir := filepath.Join(release, "overrides")
		if *recording {
			synctest.Test(t, func(t *testing.T) { recordOverrides(t, dir) })
		}

		synctest.Test(t, func(t *testing.T) {
			time.Sleep(5 * time.Minute)
			d := startInVirtualTime(t, dir, copiedState(t, dir))
			defer d.stop()
			d.expect("after the start", 2, pausedNames)

			time.Sleep(10 * time.Minute)
			d.expect("after their end", 0, nil)
		})
	})
}

// recordOverrides records the state directory of a daemon with a force and with each kind of pause.
func recordOverrides(t *testing.T, dir string) {
	folder := t.TempDir()
	write(t, filepath.Join(dir, "site.lua"), overriddenSite)

	d := startInVirtualTime(t, dir, folder)
	_, forceErr := d.admin.Command(t.Context(), request.Command{Do: request.DoForce, Server: "broken", For: "10m", Why: "only its page"}.From(""))
	_, pauseErr := d.admin.Pause(t.Context(), request.Pause{Names: pausedNames, For: "10m", Why: "incident 42"})
	d.stop()
	if forceErr != nil || pauseErr != nil {
		t.Fatal(forceErr, pauseErr)
	}

	recordState(t, folder, dir)
}

// A virtualDaemon runs within the test, in virtual time.
type virtualDaemon struct {
	t      *testing.T
	admin  *api.Server
	kernel *ipvs.Memory
	stop   func()
}

// startInVirtualTime starts a daemon with the policy of a directory, and lets it run for a minute.
func startInVirtualTime(t *testing.T, dir, folder string) *virtualDaemon {
	return startPoliciesInVirtualTime(t, filepath.Join(dir, "site.lua"), folder)
}

// startPoliciesInVirtualTime is [startInVirtualTime] for a policy file, or a directory of them.
func startPoliciesInVirtualTime(t *testing.T, policies, folder string) *virtualDaemon {
	config := daemon.Config{
		Director: "lb1", Policies: []string{policies}, NoWatch: true, StateDir: folder,
		Dataplane: daemon.Memory, PathMarks: datapath.DefaultFWMarks, Resync: 5 * time.Second,
	}
	kernel := ipvs.NewMemory()
	world := &host.Mocks{Simulate: withBrokenMachine}
	server, serve, err := daemon.Simulate(config, daemon.Surroundings{Mocks: world}, kernel, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}

	stop := hosttest.StartDaemon(t, serve)
	time.Sleep(time.Minute)
	return &virtualDaemon{t: t, admin: server, kernel: kernel, stop: stop}
}

// expect compares the number of servers in the IPVS table, and the names of what is paused.
func (d *virtualDaemon) expect(when string, wantServers int, wantPaused []string) {
	d.t.Helper()
	current, statusErr := d.admin.Stream(d.t.Context())
	table, tableErr := d.kernel.Table()
	if statusErr != nil || tableErr != nil {
		d.t.Fatal(statusErr, tableErr)
	}

	var paused []string
	for _, p := range current.Policies[0].Pauses {
		paused = append(paused, p.Name)
	}
	servers := len(table[0].Destinations)
	if servers != wantServers || !slices.Equal(paused, wantPaused) {
		d.t.Errorf("%s: got %d servers and the pauses %q, want %d and %q", when, servers, paused, wantServers, wantPaused)
	}
}
