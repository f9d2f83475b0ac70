package compat

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/store"
	"luavs/internal/testkit/servertest"
)

// site is a policy whose servers are down, a standby, an orphan, full, in maintenance, drained and added by
// code, and which keeps values, announces an address, leads a job, has one that fails, one without a name, and one
// that a stop interrupts during a drain. Directors vote on the servers of "voted", whose check sends nothing.
const site = `
virtual_server "10.0.0.1:80" {
  name = "web", drain = "1h", max_change = 1,
  check = check.tcp { every = "100ms", timeout = "50ms", port = 1, send = "s3cret", per_director = true },
  real_server "127.0.0.1:80" { name = "down" },
  real_server "127.0.0.2:80" { name = "drained", check = {} },
  real_server "127.0.0.3:80" { name = "maintained", check = {}, tags = { rack = "a" } },
}
local app = virtual_server "10.0.0.2:80" {
  servers_from = source.lua { function() return { { "127.0.0.5:80", weight = 5 } } end },
  real_server "127.0.0.4:80" { weight = store.get("weight", 1) },
  real_server "127.0.0.9:80" { name = "archived" },
}
virtual_server "10.0.0.3:80" {
  name = "voted",
  check = check.lua { every = "1s", timeout = "1s", function(server)
    if server.name == "replica" then return "standby", "by its name" end
    if server.name == "orphan" then return "orphan", "by its name" end
    if server.name == "full" then return "busy", "by its name" end
    return server.name == "passes", "by its name"
  end },
  real_server "192.0.2.1:80" { name = "passes" },
  real_server "192.0.2.2:80" { name = "fails" },
  real_server "192.0.2.3:80" { name = "replica" },
  real_server "192.0.2.4:80" { name = "orphan" },
  real_server "192.0.2.5:80" { name = "full" },
}
announce "10.0.0.1/32" {}
leader.run("job", function() sleep "1h" end)
every("1s", { name = "report" }, function() error "no disk" end)
every("8760h", { name = "archive" }, function()
  app:find("archived"):drain { why = "tape" }
  sleep "1h"
end)
every("8760h", function() log.info "yearly audit" end)
local starts = metrics.counter("shop_starts_total", "How often it was put in force.")
on("start", function()
  starts:add()
  app:add("127.0.0.6:80", { name = "added", weight = 6, at_once = true, tags = { rack = "b" } })
  store.set("weight", 7)
end)`

// century keeps recorded deadlines and keys from expiring.
const century = "876000h"

// apiSecret finds the secret in the output of luavs key create.
var apiSecret = regexp.MustCompile(`(?m)^\S{20,}$`)

var siteRecorded sync.Once

// recordSiteOnce does nothing unless a release is being recorded.
func recordSiteOnce(t *testing.T, dir string) {
	if *recording {
		siteRecorded.Do(func() { recordSite(t, dir) })
	}
}

// eachSite is [eachRelease] for tests that need what the daemon of the release has stored. They mostly wait for their
// daemons, so the releases run side by side.
func eachSite(t *testing.T, file string, test func(t *testing.T, dir string)) {
	eachRelease(t, file, func(t *testing.T, dir string) {
		recordSiteOnce(t, dir)
		if !*recording {
			t.Parallel()
		}
		test(t, dir)
	})
}

// untilComplete waits until the site has all its servers, and one of them is down.
func (d *runningDaemon) untilComplete() {
	d.t.Helper()
	d.untilPrints(`127.0.0.1:80 +down`)
	d.until(`"name": "added"`)
	d.until(`"addr": "127.0.0.5:80"`)
}

// giveOrders gives one order of each kind that directors share.
func (d *runningDaemon) giveOrders() {
	d.untilComplete()
	d.run("drain", "--why", "new kernel", "--deadline", century, "--sessions", "drained")
	d.order(`{"do": "drain", "server": "drained", "why": "new kernel", "grace": "5m"}`)
	d.run("drain", "--owner", "backup", "--for", century, "--why", "nightly backup", "maintained")
	d.run("maintenance", "--why", "new disk", "maintained")
	d.run("weight", "--for", century, "--why", "new CPU", "passes", "9")
	d.run("add", "--service", "10.0.0.2:80", "--name", "by-hand", "--weight", "8", "127.0.0.8:80")
}

// recordSite runs the present daemon, and records its state directory and its keys in etcd.
func recordSite(t *testing.T, dir string) {
	write(t, filepath.Join(dir, "site.lua"), site)
	cluster := startEtcd(t)
	folder := t.TempDir()
	d := start(t, dir, folder, append(cluster.flags("old"), "--dashboard", "127.0.0.1:0")...)
	d.giveOrders()
	d.untilPrints(`\[old up`)
	d.untilPrints(`\[old down`)
	d.untilPrints("old leads job")
	d.until(`"standby": true`)
	d.untilPrints(`orphan \S+ +down`)
	d.untilPrints(`full \S+ +down`)
	servertest.Await(t, prints("has a problem.*job-failed|job-failed.*has a problem", "events", "--listen", d.socket))
	writeLines(t, filepath.Join(dir, "etcd.txt"), cluster.dump())
	d.run("yield", "--why", "new rack", "10.0.0.1")
	_, key, _ := strings.Cut(d.run("dashboard", "--as", "operator", "--for", century), "#key=")
	write(t, filepath.Join(dir, "dashboard-key.txt"), key)
	secret := d.run("key", "create", "deploy", "--role", "operate", "--service", "web", "--for", century)
	write(t, filepath.Join(dir, "api-key.txt"), apiSecret.FindString(secret)+"\n")
	recordProblem(d, filepath.Join(dir, "problems.json"))
	d.run("jobs", "--run", unnamedJob(site))
	d.stopDuringJob("archive")
	withStore(t, folder, func(s *store.Store) {
		all := s.Recall()
		// A simulated kernel has no connections to wait for.
		for key, k := range all {
			since := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
			k.Drains = []model.SavedDrain{{Addr: netip.MustParseAddrPort("127.0.0.2:80"), Weight: 1, Why: "new kernel", Since: since, Until: since.AddDate(100, 0, 0)}}
			s.Save(key, k)
		}
		if err := s.Sync(t.Context()); err != nil {
			t.Fatal(err)
		}
	})
	withStore(t, folder, func(s *store.Store) { write(t, filepath.Join(dir, "recalled.json"), recalled(t, s)) })
	recordState(t, folder, dir)
}

// unnamedJob returns the name that LuaVS gives to the job without one, in a version of the site.
func unnamedJob(policy string) string {
	before, _, _ := strings.Cut(policy, "yearly audit")
	return fmt.Sprintf("site.lua:%d", strings.Count(before, "\n")+1)
}

// stopDuringJob stops the daemon while a job is running.
func (d *runningDaemon) stopDuringJob(name string) {
	request := exec.Command(luavs, "jobs", "--listen", d.socket, "--run", name)
	if err := request.Start(); err != nil {
		d.t.Fatal(err)
	}
	servertest.Await(d.t, prints(name+".*running", "jobs", "--listen", d.socket))
	d.stop()
	if request.Wait() == nil {
		d.t.Fatalf("the stop has not interrupted the job %s", name)
	}
}

// recordState copies the state directory of a daemon to where [copiedState] finds it.
func recordState(t *testing.T, folder, dir string) {
	for _, name := range []string{"state.db", "key"} {
		write(t, filepath.Join(dir, "state", name), read(t, filepath.Join(folder, name)))
	}
}

// recordProblem records the problem of the job that fails.
func recordProblem(d *runningDaemon, path string) {
	ofJob := slices.DeleteFunc(d.status().Open, func(p problem.Problem) bool { return p.Name != problem.JobFailed })
	text, err := json.MarshalIndent(ofJob, "", "  ")
	if err != nil || len(ofJob) == 0 {
		d.t.Fatalf("no problem to record: %v", err)
	}
	write(d.t, path, string(text)+"\n")
}
