package daemon

import (
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/engine/control/request"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/simnet"
	"luavs/engine/health/datapath"
	"luavs/engine/model/history"
	"luavs/engine/status"
	"luavs/internal/testkit/etcdtest"
	"luavs/internal/testkit/hosttest"
	"luavs/luaapi/bind/host"
)

const pausablePolicy = `
virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" { name = "web1" }, real_server "192.168.0.2:80" }
cron("* * * * *", { name = "recycle", catch_up = "1h", once = false }, function() end)
window { name = "backup", cron = "* * * * *", duration = "1h", maintenance = { "web1" } }
`

// A pausingDirector is a whole daemon in virtual time.
type pausingDirector struct {
	*testing.T
	config  Config
	network cluster.Options
	world   *host.Mocks
	kernel  *hosttest.LANKernel
	admin   *api.Server
	stop    func()
}

// A pausingSite describes the directors lb1 and lb2. Only lb2 saves its state.
type pausingSite struct {
	policy string
	world  *host.Mocks
}

func withPausingDirectors(t *testing.T, test func(lb1, lb2 *pausingDirector)) {
	site := pausingSite{policy: pausablePolicy, world: &host.Mocks{}}
	site.run(t, test)
}

// run runs a test once with a pair and once with a cluster.
func (s pausingSite) run(t *testing.T, test func(lb1, lb2 *pausingDirector)) {
	for name, shares := range map[string]string{
		"pair":    `share { peers = { "10.0.0.2", "10.0.0.3" }, secret_file = "DIR/secret" }`,
		"cluster": `share { etcd = "http://127.0.0.1:1", insecure = true }`,
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				etcd, peers := etcdtest.NewMemory(), simnet.NewNetwork()
				firstKernel, secondKernel := hosttest.NewLAN()
				start := func(name, ip, stateDir string, kernel *hosttest.LANKernel) *pausingDirector {
					dir := t.TempDir()
					policy := filepath.Join(dir, "web.lua")
					must(t, os.WriteFile(policy, []byte(strings.ReplaceAll(shares, "DIR", dir)+s.policy), 0o600))
					must(t, os.WriteFile(filepath.Join(dir, "secret"), []byte(strings.Repeat("0123456789abcdef", 4)), 0o600))
					d := &pausingDirector{T: t, world: s.world, kernel: kernel}
					d.network = cluster.Options{Dial: etcd.Dialer(name), Host: peers.Host(netip.MustParseAddr(ip))}
					d.config = Config{
						Director: name, Policies: []string{policy}, NoWatch: true, StateDir: stateDir,
						Dataplane: Memory, PathMarks: datapath.DefaultFWMarks, Resync: 5 * time.Second,
						Allow: host.Permissions{Networks: []netip.Prefix{netip.MustParsePrefix("10.0.0.1/32")}},
					}
					d.start()
					return d
				}
				lb1 := start("lb1", "10.0.0.2", noState, firstKernel)
				lb2 := start("lb2", "10.0.0.3", filepath.Join(t.TempDir(), "state"), secondKernel)
				defer func() {
					lb1.stop()
					lb2.stop()
					// The last probes of peers must time out before virtual time ends.
					advance(time.Minute)
				}()
				advance(20 * time.Second)
				test(lb1, lb2)
			})
		})
	}
}

func (d *pausingDirector) start() {
	server, run, err := Simulate(d.config, Surroundings{Mocks: d.world, Network: d.network}, d.kernel, discardLog)
	must(d.T, err)
	d.admin = server
	d.stop = hosttest.StartDaemon(d.T, run)
}

// pause sends a request for the job and the window, and returns its warning.
func (d *pausingDirector) pause(r request.Pause) string {
	d.Helper()
	r.Names, r.By = []string{"recycle", "backup"}, "maria"
	reply, err := d.admin.Pause(d.Context(), r)
	must(d.T, err)
	return reply.Warning
}

// expect compares the runs of the job since the start of the daemon, and the number of servers in the IPVS table.
func (d *pausingDirector) expect(when string, runs uint64, servers int) {
	d.Helper()
	current, err := d.admin.Stream(d.Context())
	must(d.T, err)
	table, err := d.kernel.Table()
	must(d.T, err)
	gotRuns, gotServers := current.Jobs()[0].Runs[status.JobOK], len(table[0].Destinations)
	if gotRuns != runs || gotServers != servers {
		d.Errorf("%s %s: got %d runs and %d servers, want %d and %d", d.config.Director, when, gotRuns, gotServers, runs, servers)
	}
}

func (d *pausingDirector) expectEvent(text string) {
	d.Helper()
	entries := d.admin.History.Find(history.Query{}).Entries
	if !slices.ContainsFunc(entries, func(e history.Entry) bool { return strings.Contains(e.Text(), text) }) {
		d.Errorf("the event history of %s lacks %q: %v", d.config.Director, text, entries)
	}
}

func TestAPauseAndItsEndReachTheOtherDirector(t *testing.T) {
	withPausingDirectors(t, func(lb1, lb2 *pausingDirector) {
		lb2.expect("before the pause", 0, 1)

		if warning := lb1.pause(request.Pause{For: "1h"}); warning != "" {
			lb1.Errorf("got the warning %q, want none", warning)
		}
		advance(5 * time.Minute)
		lb2.expect("during the pause", 0, 2)
		lb2.expectEvent("paused, by maria on lb1")

		lb2.pause(request.Pause{Resume: true})
		advance(time.Minute)
		lb1.expect("after the resume", 1, 1)
		lb1.expectEvent("resumed: on another director")
	})
}

func TestAPauseOutlastsARestartAndTheLossOfItsDirector(t *testing.T) {
	withPausingDirectors(t, func(lb1, lb2 *pausingDirector) {
		lb1.pause(request.Pause{For: "10m"})
		lb1.stop()
		lb2.stop()
		advance(3 * time.Minute)

		lb2.start()
		advance(6 * time.Minute)
		lb2.expect("after the restart", 0, 2)

		// The pause expires at 10:20, and the next run is due at 11:00.
		advance(70 * time.Second)
		lb2.stop()
		lb2.start()
		advance(15 * time.Second)
		lb2.expect("after the pause and another restart", 0, 1)
		advance(time.Minute)
		lb2.expect("a minute later", 1, 1)
	})
}
