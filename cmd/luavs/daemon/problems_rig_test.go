package daemon

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/cmd/luavs/api"
	"luavs/engine/config"
	"luavs/engine/control/request"
	"luavs/engine/health/datapath"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/summary"
	"luavs/engine/store"
	"luavs/internal/metrics"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
	"luavs/luaapi/policy"
)

// policyPrelude is put before each policy that a rig loads. Its notifier and its event handlers print what they are
// told about problems. It also defines these functions for the policy:
//
//   - broken() is true between the calls setBroken(true) and setBroken(false) of the test.
//   - shop(fields) declares the virtual server "shop", with the real servers web1 and web2.
//   - web1(f) is a check that passes, except that it returns the result of f for web1 while broken() is true.
const policyPrelude = `
notify.call { services = "*", gather = "2s", pause = 0, function(message)
  for _, alert in ipairs(message.alerts) do print("alert " .. alert.kind .. " " .. alert.name) end
end }
for _, kind in ipairs { "problem", "resolved" } do
  on(kind, function(ev) print("event " .. ev.kind .. " " .. ev.name .. ": " .. ev.reason) end)
end

local function broken() return store.get("broken") end

local function shop(fields)
  fields.name = "shop"
  fields[1] = real_server "192.168.0.1:80" { name = "web1" }
  fields[2] = real_server "192.168.0.2:80" { name = "web2" }
  return virtual_server "10.0.0.1:80" (fields)
end

local function web1(result)
  return check.lua { every = "2s", function(rs)
    if broken() and rs.name == "web1" then return result() end
    return true
  end }
end
`

// These identify the rig's policy, and the virtual server and first real server that shop() declares.
const (
	rigPolicy = "shop.lua"
	web1Addr  = "192.168.0.1:80"
)

var shopKey = ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("10.0.0.1:80"))

// A faultyKernel is a simulated kernel that can reject all changes.
type faultyKernel struct {
	*ipvs.Memory
	rejects atomic.Bool

	// takenAddr is an address on which something else is listening.
	takenAddr netip.AddrPort
}

func (k *faultyKernel) Apply(changes []ipvs.Change) []error {
	if k.rejects.Load() {
		return ipvs.ApplyEach(changes, func(ipvs.Change) error { return errors.New("no memory") })
	}
	return k.Memory.Apply(changes)
}

// Local tells the engine where a sorry page has to listen. The address is in use, so each sorry page fails.
func (k *faultyKernel) Local(netip.AddrPort) netip.AddrPort { return k.takenAddr }

// A rig runs the parts of a daemon in virtual time. It opens no sockets, and loads its policy from a string.
type rig struct {
	*testing.T
	*process
	kernel *faultyKernel
	policy *policy.Policy
	stop   func()

	// stateDir is the state directory. If it is empty, the state is kept in memory.
	stateDir string

	// printed has the output of the policy.
	printed servertest.LogText

	// isBroken is true while the test provokes a problem.
	isBroken atomic.Bool

	// These hooks may be nil. prepare sets up further parts of each new process, editConfig changes each policy before
	// the engine gets it, and editStatus changes each status while isBroken is true.
	prepare    func(*process)
	editConfig func(*config.Config)
	editStatus func(*status.Status)

	// keyClockOffset makes the expiry of API keys be judged that much later, which saves simulating many days.
	keyClockOffset time.Duration
}

// start starts a process without a policy.
func (r *rig) start() {
	store := r.openStore()
	p := &process{
		config: Config{Dataplane: Memory, PathMarks: datapath.DefaultFWMarks, Resync: 5 * time.Second},
		log:    discardLog,
		store:  store,
		keys:   api.NewKeysWithoutDashboard(store.Records("dashboard")),
	}
	r.process = p
	if r.prepare != nil {
		r.prepare(p)
	}
	p.surroundings.editStatus = func(s *status.Status) {
		if r.keyClockOffset > 0 {
			s.Reported = append(s.Reported, p.keys.Problems(s.Now.Add(r.keyClockOffset))...)
		}
		if r.editStatus != nil && r.isBroken.Load() {
			r.editStatus(s)
		}
	}
	p.assemble(r.kernel)

	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { p.engine.Run(ctx) })
	running.Go(func() { p.vips.Run(ctx) })
	stopSaving := startSaving(store, discardLog)
	r.stop = func() {
		cancel()
		running.Wait()
		r.must(r.policy.Close(context.Background()))
		r.policy = nil
		stopSaving()
	}
}

func (r *rig) openStore() *store.Store {
	if r.stateDir == "" {
		return store.Volatile()
	}
	store, err := store.Open(r.stateDir, discardLog)
	r.must(err)
	return store
}

// restart replaces the process with a new one, which loads a policy.
func (r *rig) restart(source string) {
	r.stop()
	r.start()
	r.load(source)
}

func (r *rig) must(err error) {
	r.Helper()
	must(r.T, err)
}

// load replaces the policy, as a reload would. The source may use the functions of policyPrelude.
func (r *rig) load(source string) {
	r.Helper()
	policy, err := policy.Load(r.Context(), rigPolicy, []byte(policyPrelude+source), policy.Options{
		Kernel: r.kernel,
		Log:    r.log,
		Store:  r.store,
		VIPs:   r.vips,
		Allow:  luatest.Everything,
		Print:  func(line string) { fmt.Fprintln(&r.printed, line) },
	})
	r.must(err)

	config := policy.Config()
	if r.editConfig != nil {
		r.editConfig(&config)
	}
	r.must(r.engine.Load(r.Context(), config))
	r.vips.Declare(config.VIPs)

	if r.policy != nil {
		r.must(r.policy.Close(r.Context()))
	}
	r.policy = policy
}

// setBroken sets isBroken, and the result of broken() in Lua.
func (r *rig) setBroken(isBroken bool) {
	r.isBroken.Store(isBroken)
	asJSON := []byte(strconv.FormatBool(isBroken))
	var noExpiry time.Time
	r.must(r.store.Values(rigPolicy).Set("broken", asJSON, noExpiry))
}

// command carries out an operator's command, and returns its result for each server.
func (r *rig) command(o request.Command) []request.Result {
	r.Helper()
	servers, err := r.runCommand(r.Context(), o.From(""))
	r.must(err)
	return servers
}

// advance lets virtual time pass, and returns when all goroutines have done the work that was due by then.
func advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// openProblems returns the problems of the director and of all its services, and the overall health.
func (r *rig) openProblems() ([]problem.Problem, summary.Summary) {
	stream, err := r.status(r.Context())
	r.must(err)
	whole, err := stream.Collect()
	r.must(err)

	problems := whole.Open
	for _, policy := range whole.Policies {
		for _, service := range policy.Services {
			problems = append(problems, service.Open...)
		}
	}
	view, err := summary.Look(status.StreamOf(whole), nil, summary.Query{})
	r.must(err)
	return problems, view.Summary
}

// expectWell checks that the overall health says that all is well.
func (r *rig) expectWell(when string) {
	r.Helper()
	problems, overall := r.openProblems()
	if overall.Condition != assess.Well {
		r.Fatalf("%s: the overall health is %v, want well; the problems are %+v", when, overall, problems)
	}
}

// visibility says what each part of the daemon that reports problems has made of one kind of problem.
type visibility struct {
	// These fields say whether the problem is shown at the moment.
	InStatus, InOverallHealth, InMetrics bool

	// These fields count the reports in the event history, to the notifier, and to the policy's event handlers.
	History, Alerts, Events reports
}

// reports counts how often the beginning and the end of a problem were reported.
type reports struct{ Began, Ended int }

func (r *rig) visibilityOf(name problem.Name) visibility {
	problems, overall := r.openProblems()
	hasName := func(p problem.Problem) bool { return p.Name == name }
	groupHasName := func(g summary.ProblemGroup) bool { return g.Name == name }
	countPrinted := func(format string) int { return strings.Count(r.printed.String(), fmt.Sprintf(format, name)) }

	return visibility{
		InStatus:        slices.ContainsFunc(problems, hasName),
		InOverallHealth: slices.ContainsFunc(overall.Open, groupHasName),
		InMetrics:       strings.Contains(r.metricsText(), fmt.Sprintf("luavs_open_problems{problem=%q", name)),
		History:         r.reportsInHistory(name),
		Alerts:          reports{countPrinted("alert problem %s\n"), countPrinted("alert resolved %s\n")},
		Events:          reports{countPrinted("event problem %s: "), countPrinted("event resolved %s: ")},
	}
}

func (r *rig) metricsText() string {
	source := metricsSource{status: r.status, policies: r.policies, custom: r.customMetrics}
	families, err := source.collect(r.Context())
	r.must(err)

	var text strings.Builder
	r.must(metrics.Write(&text, families))
	return text.String()
}

// ownEntryKinds lists the problems that the event history records under other names than "problem" and "cleared".
var ownEntryKinds = map[problem.Name]struct{ begin, end history.Kind }{
	problem.ServerDown: {history.Down, history.Up},
	problem.Isolated:   {history.Isolated, history.Connected},
}

func (r *rig) reportsInHistory(name problem.Name) (count reports) {
	own := ownEntryKinds[name]
	for _, e := range r.engine.History().Find(history.Query{}).Entries {
		opensProblem := e.Kind == history.Problem && strings.HasPrefix(e.Reason, string(name)+": ")
		if opensProblem || e.Kind == own.begin {
			count.Began++
		}

		// A server also comes up at the start, which is not the end of a problem.
		recovers := e.Kind == own.end && count.Began > 0
		clearsProblem := e.Kind == history.Cleared && e.Reason == string(name)
		if clearsProblem || recovers {
			count.Ended++
		}
	}
	return count
}

// These are the three stages of a problem, if everybody is told about it exactly once.
var (
	unreported = visibility{}
	ongoing    = visibility{
		InStatus: true, InOverallHealth: true, InMetrics: true,
		History: reports{Began: 1}, Alerts: reports{Began: 1}, Events: reports{Began: 1},
	}
	resolved = visibility{History: reports{1, 1}, Alerts: reports{1, 1}, Events: reports{1, 1}}
)

// expect compares the visibility of a kind of problem.
func (r *rig) expect(when string, name problem.Name, want visibility) {
	r.Helper()
	if diff := cmp.Diff(want, r.visibilityOf(name)); diff != "" {
		r.Fatalf("%s: %s (-want +got):\n%s\nthe policy has printed:\n%s", when, name, diff, &r.printed)
	}
}
