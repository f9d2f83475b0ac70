package cli

import (
	"cmp"
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/daemon"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/config"
	"luavs/engine/control/request"
	"luavs/engine/health/datapath"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/policy"
)

// A situation is a policy that runs for two minutes, and what luavs why then says.
type situation struct {
	name string

	// policy may use the functions of testdata/reasons/prelude.lua.
	policy string

	// act is called after the first minute. It may be nil.
	act func(*stagedDirector) error

	// losesNetwork makes all servers fall silent; see [stagedPorts].
	losesNetwork bool

	// about is the argument of luavs why, and is web1 by default.
	about string

	// want has parts of the output, separated by " | ". A part that begins with "!" must not appear.
	want string
}

const (
	failsOften = `function(rs) return rs.name ~= "web1" or age() % 20 < 10 and age() < 50 or age() >= 60 and age() < `
	otherEntry = `{ addr = "192.168.0.2:80" }`
	asBackup   = `servers_from = listing({ tags = { tier = 1 } }, ` + otherEntry + `)`
)

var situations = []situation{
	{name: "simply up", policy: `web {}`, want: "It is in rotation | !Rule | !PROBLEM"},
	{name: "check has failed", policy: `web { check = broken(20, "1") }`, want: "status 500 | Rule check-failed | !fail_open"},
	{name: "waits for fall", policy: `web { check = check.lua { broken(110, "1"), every = "2s", fall = 20 } }`, want: "not down yet: status 500 | Rule fall applies"},
	{
		name:   "waits for rise",
		policy: `web { check = check.lua { function() return age() > 100, "the page" end, every = "2s", rise = 50 } }`,
		want:   "passing, but not up yet: the page | Rule rise",
	},
	{name: "fall of 0", policy: `web { check = check.lua { broken(20, "1"), every = "2s", fall = { status = 0 } } }`, want: "Rule fall-zero | !not down yet"},
	{name: "broken check", policy: `web { check = from(20, "1", "nonsense") }`, want: "Rule check-not-run | It is in rotation"},
	{name: "never run", policy: `web { check = check.ttl { name = "beat", ttl = "1h" } }`, want: "not checked yet | Rule check-not-run | It is not in rotation"},
	{name: "check.any", policy: `web { check = check.any { check.lua { broken(20, "1") }, check.lua { from(0, "") } } }`, want: "its group is down: status 500 | Rule check-group"},
	{
		name:   "suspended check",
		policy: `web { check = check.lua { from(0, ""), every = "2s", except = window { name = "backup", cron = "1 * * * *", duration = "10m" } } }`,
		want:   "suspended | backup",
	},
	{name: "hold-down", policy: `web { hold_down = "5m", check = ` + failsOften + `999 end }`, want: "held down 5m0s | Rule hold-down"},
	{name: "hold-down while failing", policy: `web { hold_down = "5m", check = ` + failsOften + `80 end }`, want: "Rule check-failed | held down until | Rule hold-down"},
	{name: "slow start", policy: `web { slow_start = "10m", check = function() return age() < 20 or age() > 100 end }`, want: "in slow start | Rule slow-start"},
	{name: "check lowers the weight", policy: `web { check = from(20, "1", true, "loaded", "50%") }`, want: "loaded; weight 50 % from | Rule check-weight"},
	{name: "check sets weight 0", policy: `web { check = from(20, "1", true, "loaded", "0%") }`, want: "It is not in rotation | Rule check-weight"},
	{
		name:   "degraded weight",
		policy: `web { check = check.lua { from(20, "1", "degraded", "slow"), degraded_weight = "50%" } }`,
		want:   "degraded for 1m | slow; weight 50 % | Rule degraded",
	},
	{name: "operator's weight", policy: `web {}`, act: commanding(request.Command{Do: request.DoWeight, Weight: new(3)}), want: "weight 3 instead of 10 | Rule set-weight"},
	{name: "declared weight 0", policy: `web { web1 = { weight = 0 } }`, want: "Rule zero-weight"},
	{name: "operator's drain", policy: `web {}`, act: commanding(request.Command{Do: request.DoDrain, Why: "new disk"}), want: "new disk | Rule drain"},
	{name: "policy's maintenance", policy: `local vs = web {} after("20s", function() vs.servers[1]:maintenance() end)`, want: "Rule maintenance | Kept out by policy"},
	{name: "maintenance window", policy: `web {} window { cron = "1 * * * *", duration = "10m", maintenance = { "web1" } }`, want: "Rule window"},
	{
		name:   "resumed",
		policy: `web { check = hanging(50, "1") }`,
		act:    commanding(request.Command{Do: request.DoMaintenance}, request.Command{Do: request.DoResume}),
		want:   "its checks have to pass first | Rule starting",
	},
	{name: "stopped roll", policy: `web {}`, act: commanding(request.Command{Do: request.DoDrain, Owner: model.StoppedRoll}), want: "Rule drain | stopped-roll"},

	{name: "listed as draining", policy: `web { servers_from = listing({ state = "drain" }, ` + otherEntry + `) }`, want: "Rule listed-out"},
	{name: "last resort", policy: `web { servers_from = listing { state = "drain", last_resort = true } }`, want: "It is in rotation | Rule last-resort"},
	{name: "listed as failing", policy: `web { servers_from = listing({ state = "drain", failing = true }, ` + otherEntry + `) }`, want: "lists it as failing | Rule registry"},
	{
		name: "new and listed as failing",
		policy: `web { servers_from = source.lua { every = "5s", function()
			return { ` + otherEntry + `, age() > 20 and { addr = "192.168.0.1:80", name = "web1", state = "drain", failing = true } or nil }
		end } }`,
		want: "has not found it healthy yet | Rule starting",
	},
	{
		name:   "agent failed, not needed",
		policy: `web { servers_from = listing({ state = "drain", failing = true, doubt = "agent" }, ` + otherEntry + `) }`,
		want:   "lists its agent as failing | Rule weak-evidence applies",
	},
	{name: "agent failed, needed", policy: `web { servers_from = listing { state = "drain", failing = true, doubt = "agent" } }`, want: "Rule weak-evidence-needed"},
	{name: "stale failure", policy: `web { servers_from = listing { state = "drain", failing = true, doubt = "stale" } }`, want: "cannot update that | Rule weak-evidence-needed"},
	{name: "full, not needed", policy: `web { check = from(20, "1", "busy", "too many") }`, want: "too many | Rule weak-evidence applies"},
	{name: "full, needed", policy: `web { check = from(20, "123", "busy", "too many") }`, want: "Rule weak-evidence-needed"},

	{name: "idle tier", policy: `web { ` + asBackup + ` }`, want: "not needed while 192.168.0.2 | Rule backup-idle"},
	{name: "tier in use", policy: `web { ` + asBackup + `, check = broken(20, "23") }`, want: "backup of tier 1: in use | Rule backup-in-use"},
	{name: "replica", policy: `web { check = from(0, "12", "standby", "a replica"), policy = policy.primary {} }`, want: "a replica | Rule other-role"},
	{name: "second primary", policy: `web { policy = policy.primary {} }`, about: "web2", want: "It is not in rotation | split-brain"},
	{name: "passive server", policy: `web { policy = policy.primary { roles = false } }`, about: "web2", want: "Rule not-selected | policy: "},

	{name: "fail_open keeps it", policy: `web { fail_open = true, check = broken(20, "123") }`, want: "It is in rotation | Rule fail-open applies | !does not keep"},
	{name: "fail_open, own fault", policy: `web { fail_open = true, check = either(broken(10, "1"), broken(100, "23")) }`, want: "Rule fail-open-own-fault"},
	{name: "fail_open, room", policy: `web { fail_open = true, check = broken(20, "1") }`, want: "Rule fail-open-room"},
	{name: "fail_open, verdict", policy: `web { fail_open = true, check = from(20, "123", false, "no") }`, want: "Rule fail-open-verdict"},
	{name: "fail_open, refused", policy: `web { fail_open = true, check = check.tcp {} }`, about: "web3", want: "Rule fail-open-unreached"},
	{name: "fail_open, closed port", policy: `web { fail_open = true, check = broken(20, "123") }`, about: "web3", want: "Rule fail-open-port"},
	{
		name:   "fail_open, writes",
		policy: `web { fail_open = true, policy = policy.primary {}, check = either(from(0, "23", "standby"), broken(20, "1")) }`,
		want:   "Rule fail-open-unsafe",
	},
	{
		name:   "fail_open, not selected",
		policy: `web { fail_open = true, check = broken(20, "123"), policy = function() return {} end }`,
		want:   "Rule fail-open-not-selected",
	},
	{name: "suspect", policy: `web { observe = true, check = check.tcp { fall = 999 } }`, about: "web3", want: "It is not in rotation | Rule suspect"},
	{name: "observe's max", policy: `web { observe = { max = "10%" }, check = check.tcp { fall = 999 } }`, about: "web3", want: "It is in rotation | Rule observe-max "},
	{name: "isolation", policy: isolated, losesNetwork: true, want: "Rule isolation | (isolated | !not down yet"},
	{name: "isolation of the virtual server", policy: isolated, losesNetwork: true, about: "web", want: "(isolated | 3 servers up: failing, but ignored"},

	{
		name:   "max_change",
		policy: `web { max_change = { 1, within = "10m" }, policy = { every = "5s", decide = function(vs) return age() < 20 and vs.servers or { vs.servers[3] } end } }`,
		about:  "web2", want: "It is in rotation | Rule max-change",
	},
	{
		name: "replacement",
		policy: `web { check = hanging(0, "2"), servers_from = source.lua { every = "1s", function()
			return { age() < 117 and { addr = "192.168.0.1:80", name = "web1" } or ` + otherEntry + ` }
		end } }`,
		want: "kept until a new server is up | Rule replacement",
	},
	{name: "quorum", policy: `web { check = broken(20, "23"), policy = policy.standard { quorum = 20, sorry_server = "192.168.0.9:80" } }`, want: "Rule not-selected | quorum = 20"},
	{
		name:   "hysteresis",
		policy: `web { check = broken(0, "3"), policy = policy.standard { quorum = 20, hysteresis = 5, sorry_server = "192.168.0.9:80" } }`,
		want:   "Rule not-selected | hysteresis",
	},
	{name: "idle declared backup", policy: `web { policy = policy.standard { backups = { "192.168.0.1:80" } } }`, want: "Rule not-selected"},
	{name: "declared backup in use", policy: `web { check = broken(20, "23"), policy = policy.standard { backups = { "192.168.0.1:80" } } }`, want: "policy: | backup"},
	{name: "panic", policy: `web { check = broken(20, "12"), policy = policy.standard { panic = "50%" } }`, want: "Rule selected | panic"},
	{name: "minimum_up", policy: `web { check = broken(20, "1"), policy = policy.standard { minimum_up = 3 } }`, want: "Rule selected | minimum_up"},
	{name: "canary", policy: `web { web1 = { tags = { canary = true } }, policy = policy.canary { share = "5%" } }`, want: "Rule policy-weight | canar"},
	{
		name:   "blue-green",
		policy: `web { policy = policy.blue_green { blue = { "192.168.0.1:80" }, green = { "192.168.0.2:80", "192.168.0.3:80" }, active = "green" } }`,
		want:   "Rule not-selected | green is the active group",
	},
	{
		name:   "weight 0 outweighs the policy",
		policy: `web { policy = policy.weighted { function() return 7 end } }`,
		act:    commanding(request.Command{Do: request.DoWeight, Weight: new(0)}),
		want:   "It is not in rotation | Rule set-weight | !weight 7",
	},
	{name: "own function", policy: `web { policy = function(vs) return { vs.servers[2] }, { reason = "my choice" } end }`, want: "Rule not-selected | policy: my choice"},
	{name: "function fails", policy: failingFunction + `}`, want: "Rule policy-fails | PROBLEM the last call of the policy function failed | !does not select"},
	{name: "function fails for the virtual server", policy: failingFunction + `}`, about: "web", want: "PROBLEM the last call of the policy function failed"},
	{name: "silenced failure", policy: failingFunction + `, silence = "decision-failed" }`, about: "web", want: "the policy function fails | !PROBLEM"},
	{name: "refused reload", policy: `web {}`, act: (*stagedDirector).breakPolicy, want: "NOT APPLIED | policy-rejected"},

	{name: "forced", policy: `web { check = broken(20, "1") }`, act: forcing("web1"), want: "up for 1m | otherwise down: status 500 | It is in rotation | Rule force | !Rule check-failed"},
	{name: "forced in a hold-down", policy: `web { hold_down = "5m", check = ` + failsOften + `999 end }`, act: forcing("web1"), want: "otherwise up | Rule force | !hold-down"},
	{name: "forced, listed as failing", policy: `web { servers_from = listing { state = "drain", failing = true } }`, act: forcing("web1"), want: "lists it as failing | Rule force"},
	{name: "forced idle tier", policy: `web { ` + asBackup + ` }`, act: forcing("web1"), want: "standby for | Rule force | Rule backup-idle"},
	{
		name:   "forced beside fail_open",
		policy: `web { fail_open = true, check = broken(20, "123") }`,
		act:    forcing("web1"), want: "It is in rotation | Rule force | !Rule fail-open",
	},
	{
		name:   "fail_open beside a force",
		policy: `web { fail_open = true, check = broken(20, "123") }`,
		act:    forcing("web2"), want: "It is in rotation | Rule fail-open applies | !does not keep | !Rule force",
	},
	{
		name:   "fail_open beside a dead forced server",
		policy: `web { fail_open = true, check = { check.tcp {}, check.lua { broken(20, "12"), every = "2s" } } }`,
		act:    forcing("web3"), want: "It is in rotation | Rule fail-open applies | !does not keep",
	},
	{
		name:   "last resort of fail_open beside a force",
		policy: `web { fail_open = true, check = either(broken(0, "12"), from(70, "3", false, "no")) }`,
		act:    forcing("web2"), want: "It is not in rotation | Rule fail-open-own-fault | !Rule fail-open-room",
	},
	{
		name:   "backup of fail_open beside a force",
		policy: `web { fail_open = true, ` + asBackup + `, check = either(broken(20, "1"), from(20, "2", false, "no")) }`,
		act:    forcing("192.168.0.2"), want: "It is not in rotation | Rule fail-open-not-selected",
	},
	{name: "force has expired", policy: `web { check = broken(20, "1") }`, act: commanding(request.Command{Do: request.DoForce, For: "10s"}), want: "Rule check-failed | !Rule force"},
	{
		name:   "forced, waits for rise",
		policy: `web { check = check.lua { function() return age() > 100, "the page" end, every = "2s", rise = 50 } }`,
		act:    forcing("web1"), want: "otherwise down: passing, but not up yet: the page",
	},
	{
		name:   "forced, waits for fall",
		policy: `web { check = check.lua { broken(110, "1"), every = "2s", fall = 20 } }`,
		act:    forcing("web1"), want: "otherwise up: failing, but not down yet: status 500",
	},
	{name: "forced, never run", policy: `web { check = check.ttl { name = "beat", ttl = "1h" } }`, act: forcing("web1"), want: "otherwise unknown: not checked yet"},
	{name: "forced but dead", policy: `web { check = check.tcp {} }`, act: forcing("web3"), about: "web3", want: "down for 1m | connection refused | It is in rotation | Rule force"},
	{name: "forced but dead, in the virtual server", policy: `web { check = check.tcp {} }`, act: forcing("web3"), about: "web", want: "1 server down: forced up"},
	{
		name:   "forced but dead backup",
		policy: `web { check = check.tcp {}, policy = policy.standard { backups = { "192.168.0.3:80" } } }`,
		act:    forcing("web3"), about: "web3", want: "!standby | Rule force | Rule not-selected",
	},

	{name: "rr ignores the weight", policy: `web { scheduler = "rr", web1 = { weight = 50 } }`, want: "HINT | rr"},
	{name: "upper_threshold", policy: `web { web1 = { upper_threshold = 5 } }`, act: connecting(1), want: "Rule upper-threshold"},
	{name: "below upper_threshold", policy: `web { web1 = { upper_threshold = 6 } }`, act: connecting(1), want: "!Rule"},
	{
		name:   "all at upper_threshold",
		policy: `web { web1 = { upper_threshold = 5 }, web2 = { upper_threshold = 5 }, web3 = { upper_threshold = 5 } }`,
		act:    connecting(1, 2, 3), about: "web", want: "3 servers up: it has reached upper_threshold",
	},
	{name: "sticky clients", policy: `web { persistence = "10m" }`, act: commanding(request.Command{Do: request.DoWeight, Weight: new(0)}), want: "Rule persistence"},
	{
		name:   "new weight waits",
		policy: `web { check = function() return true, "loaded", age() > 110 and "70%" or age() > 100 and "90%" or nil end }`,
		act:    func(d *stagedDirector) error { d.connectionRate.Store(1); return nil },
		want:   "with weight 7 | IPVS still has weight 9 | Rule weight-delay applies until wrr",
	},
	{
		name:   "kernel rejects it",
		policy: `web { check = function(rs) return rs.name ~= "web1" or age() > 70 end }`,
		act:    func(d *stagedDirector) error { d.isRejecting.Store(true); return nil },
		want:   "It is not in rotation | Rule kernel-rejected | !It is in rotation",
	},
}

const (
	isolated        = `isolation { services = 1, hold = "10m" } web { check = check.tcp {} }`
	failingFunction = `web { check = function(rs) return rs.name ~= "web1" or age() > 70 end,
		policy = function(vs) assert(age() < 20, "a bug") return { vs.servers[2] } end `
)

func TestWhyNamesTheRule(t *testing.T) {
	servertest.Slow(t)
	prelude, err := os.ReadFile("testdata/reasons/prelude.lua")
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv(terminal.SizeVariable, "pipe")
	for _, s := range situations {
		t.Run(s.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				socket := s.stage(t, string(prelude))
				var out strings.Builder

				Main([]string{"why", cmp.Or(s.about, "web1"), "--listen", socket}, Env{Out: &out, Err: &out})

				t.Log(&out)
				for part := range strings.SplitSeq(s.want, " | ") {
					text, isForbidden := strings.CutPrefix(part, "!")
					if strings.Contains(out.String(), text) == isForbidden {
						t.Errorf("the output does not match %q", part)
					}
				}
			})
		})
	}
}

// A stagedDirector is a simulated daemon together with its kernel.
type stagedDirector struct {
	*ipvs.Memory
	isRejecting    atomic.Bool
	connectionRate atomic.Uint64

	ctx    context.Context
	server *api.Server
	path   string
}

// stage runs the situation, and returns the admin socket. Virtual time stands still while that is open.
func (s situation) stage(t *testing.T, prelude string) (socket string) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	// The directory of the test would have its name, which is too long for a socket.
	dir, err := os.MkdirTemp("", "why")
	must(err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	d := &stagedDirector{Memory: ipvs.NewMemory(), ctx: t.Context(), path: filepath.Join(dir, "site.lua")}
	must(os.WriteFile(d.path, []byte(prelude+s.policy), 0o600))

	config := daemon.Config{Policies: []string{d.path}, Director: "lb1", Dataplane: daemon.Memory, PathMarks: datapath.DefaultFWMarks, Resync: 10 * time.Second}
	world := &host.Mocks{Simulate: stagedPorts{time.Now().Add(20 * time.Second), s.losesNetwork}.replaceProbes}
	server, run, err := daemon.Simulate(config, daemon.Surroundings{Mocks: world}, d, slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelError})))
	must(err)
	d.server = server
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { run(t.Context()) })

	time.Sleep(time.Minute)
	if s.act != nil {
		must(s.act(d))
	}
	time.Sleep(time.Minute)
	synctest.Wait()

	socket = filepath.Join(dir, "s")
	listener, err := api.Listen(socket)
	must(err)
	running.Go(func() { server.Serve(t.Context(), listener) })
	return socket
}

func (d *stagedDirector) Apply(changes []ipvs.Change) []error {
	if d.isRejecting.Load() {
		return slices.Repeat([]error{syscall.ENOMEM}, len(changes))
	}
	return d.Memory.Apply(changes)
}

func (d *stagedDirector) Table(keys ...ipvs.ServiceKey) (ipvs.Table, error) {
	table, err := d.Memory.Table(keys...)
	for i := range table {
		table[i].Stats.ConnectionRate = d.connectionRate.Load()
	}
	return table, err
}

func (d *stagedDirector) breakPolicy() error {
	err := os.WriteFile(d.path, []byte("not Lua"), 0o600)
	_ = d.server.Reload(d.ctx) // It is meant to fail.
	return err
}

// commanding returns an act that gives commands for web1.
func commanding(commands ...request.Command) func(*stagedDirector) error {
	return func(d *stagedDirector) error {
		for _, command := range commands {
			command.Server = "web1"
			_, err := d.server.Command(d.ctx, command.From(""))
			if err != nil {
				return err
			}
		}
		return nil
	}
}

// forcing returns an act that forces a server up for the rest of the test.
func forcing(server string) func(*stagedDirector) error {
	return func(d *stagedDirector) error {
		_, err := d.server.Command(d.ctx, request.Command{Do: request.DoForce, Server: server, For: "1h"}.From(""))
		return err
	}
}

// connecting returns an act that gives five connections to each of some servers.
func connecting(numbers ...int) func(*stagedDirector) error {
	return func(d *stagedDirector) (err error) {
		for _, n := range numbers {
			err = cmp.Or(err, d.SetConnections(ipvstest.VIP(1), ipvstest.RIP(n), 4, 1))
		}
		return err
	}
}

// stagedPorts take the place of the network. From some time on, web3 refuses clients, or else all servers are silent.
type stagedPorts struct {
	failFrom  time.Time
	areSilent bool
}

func (p stagedPorts) Check(_ context.Context, t check.Target) check.Result {
	switch {
	case time.Now().Before(p.failFrom):
	case p.areSilent:
		return check.Result{Outcome: check.Fail, Cause: check.Timeout, Reason: "no answer"}
	case t.Addr == ipvstest.RIP(3):
		return check.Result{Outcome: check.Fail, Cause: check.Refused, Reason: "connection refused"}
	}
	return check.Result{Outcome: check.Pass, Reason: "connected"}
}

func (p stagedPorts) replaceProbes(c config.Config) config.Config {
	replace := func(check *model.Check) {
		if check != nil && check.ReportTimeout() == 0 && !policy.IsScript(check.Probe) {
			check.Probe = p
		}
	}
	for i := range c.Jobs {
		c.Jobs[i].Files = nil
	}
	for _, service := range c.Services {
		replace(service.PortProbe)
		if service.Observe != nil {
			replace(service.Observe.Port)
		}
		for _, srv := range service.Servers {
			for i := range srv.Checks {
				replace(&srv.Checks[i])
			}
		}
	}
	return c
}
