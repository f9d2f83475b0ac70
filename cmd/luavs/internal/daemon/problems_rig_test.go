package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine"
	"luavs/engine/admin"
	"luavs/engine/journal"
	"luavs/engine/logtest"
	"luavs/engine/metrics"
	"luavs/engine/model"
	"luavs/engine/outlook"
	"luavs/engine/state"
	"luavs/engine/status"
	"luavs/ipvs"
	"luavs/luaapi"
	"luavs/luaapi/scripttest"
)

// listeners are what the policy of a rig begins with. They print what they hear. Its code is broken while the store
// says so.
const listeners = `
local function broken() return store.get("broken") end
notify.call { services = "*", gather = "2s", pause = 0, function(message)
  for _, alert in ipairs(message.alerts) do print("alert " .. alert.kind .. " " .. alert.name) end
end }
for _, kind in ipairs { "problem", "resolved" } do
  on(kind, function(ev) print("event " .. ev.kind .. " " .. ev.name .. ": " .. ev.reason) end)
end
local function shop(fields)
  fields.name, fields[1], fields[2] = "shop", real_server "192.168.0.1:80" { name = "web1" }, real_server "192.168.0.2:80" { name = "web2" }
  return virtual_server "10.0.0.1:80" (fields)
end
local function web1(result)
  return check.lua { every = "2s", function(rs)
    if broken() and rs.name == "web1" then return result() end
    return true
  end }
end
`

const rigPolicy = "shop.lua"

// A faultyKernel rejects changes while it is told to, and has sorry pages listen on a port that is in use.
type faultyKernel struct {
	*ipvs.Memory
	rejects atomic.Bool
	taken   netip.AddrPort
}

func (k *faultyKernel) Apply(changes []ipvs.Change) []error {
	if k.rejects.Load() {
		return ipvs.ApplyEach(changes, func(ipvs.Change) error { return errors.New("no memory") })
	}
	return k.Memory.Apply(changes)
}

func (k *faultyKernel) Local(netip.AddrPort) netip.AddrPort { return k.taken }

// A rig is the parts of a daemon in virtual time. It loads its policy itself, and has no sockets.
type rig struct {
	*testing.T
	*process
	kernel *faultyKernel
	dir    string // of the state; empty: it is kept in memory
	policy *luaapi.Policy
	stop   func()

	isBroken atomic.Bool
	prepare  func(*process)       // opens more for each process; may be nil
	fact     func(*status.Status) // edits each status while isBroken; may be nil
	edit     func(*engine.Config) // edits each config; may be nil
	ahead    time.Duration        // how much later it is for keys, to save days of simulation
	printed  logtest.Text
}

func (r *rig) start() {
	log := slog.New(slog.DiscardHandler)
	store := state.Volatile()
	if r.dir != "" {
		var err error
		store, err = state.Open(r.dir, log)
		r.must(err)
	}
	r.process = &process{config: Config{Dataplane: Memory, PathMarks: engine.PathMarks, Resync: 5 * time.Second},
		log: log, store: store, dashboard: &dashboardPort{}}
	r.keys = admin.NewKeysWithoutDashboard(store.Records("dashboard"))
	if r.prepare != nil {
		r.prepare(r.process)
	}
	r.assemble(r.kernel)
	p := r.process
	p.engine.UseDirector(func(s *status.Status) {
		p.describeDirector(s)
		if r.ahead > 0 {
			s.Reported = append(s.Reported, p.keys.Problems(s.Now.Add(r.ahead))...)
		}
		if r.fact != nil && r.isBroken.Load() {
			r.fact(s)
		}
	})
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { p.engine.Run(ctx) })
	running.Go(func() { p.vips.Run(ctx) })
	stopSaving := startSaving(store, log)
	r.stop = func() {
		cancel()
		running.Wait()
		r.must(r.policy.Close(context.Background()))
		r.policy = nil
		stopSaving()
	}
}

// restart starts another process with a policy. It calls meanwhile, which may be nil, while none runs.
func (r *rig) restart(source string, meanwhile func()) {
	r.stop()
	if meanwhile != nil {
		meanwhile()
	}
	r.start()
	r.load(source)
}

func (r *rig) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

// load activates a version of the policy.
func (r *rig) load(source string) {
	r.Helper()
	p, err := luaapi.Load(r.Context(), rigPolicy, []byte(listeners+source), luaapi.Options{
		Kernel: r.kernel, Log: r.log, Store: r.store, VIPs: r.vips, Allow: scripttest.Everything,
		Print: func(line string) { fmt.Fprintln(&r.printed, line) },
	})
	r.must(err)
	config := p.Config()
	if r.edit != nil {
		r.edit(&config)
	}
	r.must(r.engine.Load(r.Context(), config))
	r.vips.Declare(config.VIPs)
	if r.policy != nil {
		r.must(r.policy.Close(r.Context()))
	}
	r.policy = p
}

func (r *rig) setBroken(is bool) {
	r.isBroken.Store(is)
	r.must(r.store.Values(rigPolicy).Set("broken", fmt.Append(nil, is), time.Time{}))
}

func (r *rig) command(o engine.Order) []engine.Ordered {
	r.Helper()
	servers, err := r.order(r.Context(), o)
	r.must(err)
	return servers
}

func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// open returns the problems in the status, and the overall health.
func (r *rig) open() (all []model.Problem, health outlook.Outlook) {
	stream, err := r.status(r.Context())
	r.must(err)
	whole, err := stream.Collect()
	r.must(err)
	all = whole.Open
	for _, p := range whole.Policies {
		for _, s := range p.Services {
			all = append(all, s.Open...)
		}
	}
	view, err := outlook.Look(status.StreamOf(whole), nil, outlook.Query{})
	r.must(err)
	return all, view.Outlook
}

// seenBy returns which readers show a problem now, and how often the others have heard of its beginning and its end.
func (r *rig) seenBy(name model.ProblemName) map[string]int {
	all, health := r.open()
	families, err := metricsSource{status: r.status, policies: r.policies, custom: r.customMetrics}.collect(r.Context())
	r.must(err)
	var exposed strings.Builder
	r.must(metrics.Write(&exposed, families))
	printed := r.printed.String()
	seen := map[string]int{
		"status":         boolCount(slices.ContainsFunc(all, func(p model.Problem) bool { return p.Name == name })),
		"overall health": boolCount(slices.ContainsFunc(health.Open, func(g outlook.ProblemGroup) bool { return g.Name == name })),
		"metrics": boolCount(strings.Contains(exposed.String(),
			fmt.Sprintf("luavs_open_problems{problem=%q", name))),
		"alert":      strings.Count(printed, fmt.Sprintf("alert problem %s\n", name)),
		"alert ends": strings.Count(printed, fmt.Sprintf("alert resolved %s\n", name)),
		"event":      strings.Count(printed, fmt.Sprintf("event problem %s: ", name)),
		"event ends": strings.Count(printed, fmt.Sprintf("event resolved %s: ", name)),
	}
	seen["history"], seen["history ends"] = r.recorded(name)
	return seen
}

func boolCount(b bool) int { return int(boolValue(b)) }

// recorded counts the entries of the event history for the beginning and for the end of a problem.
func (r *rig) recorded(name model.ProblemName) (began, ended int) {
	own := map[model.ProblemName][2]journal.Kind{
		model.ProblemServerDown: {journal.Down, journal.Up}, model.ProblemIsolated: {journal.Isolated,
			journal.Connected},
	}[name]
	for _, e := range r.engine.Journal().Find(journal.Query{}).Entries {
		opensProblem := e.Kind == journal.Problem && strings.HasPrefix(e.Reason, string(name)+": ")
		began += boolCount(e.Kind == own[0] || opensProblem)

		recovers := e.Kind == own[1] && began > 0
		clearsProblem := e.Kind == journal.Cleared && e.Reason == string(name)
		ended += boolCount(recovers || clearsProblem)
	}
	return began, ended
}
