package roll

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/control"
	"luavs/engine/control/request"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/engine/store"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/policy"
)

// A condition is how a machine really is.
type condition string

const (
	healthy  condition = "healthy"
	starting condition = "starting"
	crashed  condition = "crashed" // a restart helps
	broken   condition = "broken"  // only another release helps
)

// A listing is what the registry says of a machine.
type listing string

const (
	active   listing = "active"
	critical listing = "critical" // its health check fails
	drained  listing = "drain"
	unlisted listing = "unlisted"
)

// A machine has the IP 192.168.0.N, where N is its index in the world.
type machine struct {
	condition condition
	since     time.Time
	listing   listing
	isReplica bool
}

const (
	machines    = 6
	updateTakes = 10 * time.Second
	rollTimeout = 3 * time.Minute
)

// A world has machines, a registry, and directors with real engines and policies. It lives in virtual time.
type world struct {
	*testing.T
	policy    string
	directors []*director

	mu       sync.Mutex
	machines [machines + 1]machine
	master   int   // the index of a director
	updated  []int // machines, in the order of their updates
	release  func(n int)
	repair   func(n int)
}

// prelude begins each policy. Besides it, they may call is_master(), repair(N) and update(N).
const prelude = `
local function number(rs) return tonumber(rs.ip:match("%d+$")) end
local function checked(ask) return check.lua { every = "2s", rise = 1, fall = 2, ask } end
local answers = function() return checked(function(rs) return probe(number(rs)) ~= "down", "connection refused", "refused" end) end
local is_primary = function()
  return checked(function(rs)
    local found = probe(number(rs))
    return found == "replica" and "standby" or found == "up", found, "refused"
  end)
end
local function server(n, port) return real_server("192.168.0." .. n .. ":" .. (port or 80)) { name = "m" .. n } end
local function registry(first, last)
  return source.lua { every = "1s", function()
    local list = {}
    for n = first or 1, last or 4 do
      local listed = listing(n)
      local entry = { addr = "192.168.0." .. n .. ":80", name = "m" .. n, failing = listed == "critical" }
      entry.state = listed ~= "active" and "drain" or nil
      if listed ~= "unlisted" then list[#list + 1] = entry end
    end
    return list
  end, allow_empty = true }
end
local function rolls(name, o)
  o.timeout, o[1] = "3m", function(rs) update(number(rs)) sleep(10) end
  cron("0 3 1 12 *", { name = name }, roll(o))
end
`

// inWorld runs f with directors that have loaded a policy.
func inWorld(t *testing.T, directors int, policy string, f func(*world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &world{T: t, policy: prelude + policy, release: func(int) {}, repair: func(int) {}}
		for n := range w.machines {
			w.machines[n] = machine{condition: healthy, since: time.Now(), listing: active, isReplica: n == machines}
		}
		for i := range directors {
			d := &director{world: w, index: i, kernel: ipvs.NewMemory(), store: store.Volatile(), logged: &servertest.LogText{}}
			w.directors = append(w.directors, d)
			d.start()
			defer d.stop()
		}
		time.Sleep(15 * time.Second)
		f(w)
		if t.Failed() {
			t.Log(w.directors[0].logged)
		}
	})
}

func (w *world) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *world) machine(n int) (m machine) {
	w.locked(func() { m = w.machines[n] })
	return m
}

func (w *world) set(n int, c condition) {
	w.locked(func() { w.machines[n].condition, w.machines[n].since = c, time.Now() })
}

func (w *world) list(n int, l listing) { w.locked(func() { w.machines[n].listing = l }) }
func (w *world) failOver()             { w.locked(func() { w.master = 1 - w.master }) }

// after calls f later, unless the test has ended.
func (w *world) after(d time.Duration, f func()) {
	timer := time.AfterFunc(d, f)
	w.Cleanup(func() { timer.Stop() })
}

// restart has a machine start for some time, unless something else happens to it.
func (w *world) restart(n int, takes time.Duration) {
	w.set(n, starting)
	began := w.machine(n).since
	w.after(takes, func() {
		if m := w.machine(n); m.condition == starting && m.since.Equal(began) {
			w.set(n, healthy)
		}
	})
}

func (w *world) update(n int) {
	var release func(int)
	w.locked(func() { w.updated, release = append(w.updated, n), w.release })
	release(n)
}

// takeUpdated returns the machines that were updated since the last call, such as "1 2".
func (w *world) takeUpdated() (text string) {
	w.locked(func() { text, w.updated = strings.Trim(fmt.Sprint(w.updated), "[]"), nil })
	return text
}

func numberOf(addr string) int { return int(netip.MustParseAddrPort(addr).Addr().As4()[3]) }

// A director is a daemon in a world, and a [Daemon].
type director struct {
	world  *world
	index  int
	kernel *ipvs.Memory
	store  *store.Store
	saved  savedState
	logged *servertest.LogText

	mu      sync.Mutex
	engine  *control.Engine
	vips    *vrrp.Set
	policy  *policy.Policy
	end     context.CancelFunc
	running sync.WaitGroup
}

func (d *director) log() *slog.Logger { return slog.New(slog.NewTextHandler(d.logged, nil)) }

func (d *director) start() {
	d.mu.Lock()
	defer d.mu.Unlock()
	ctx, end := context.WithCancel(context.Background())
	e := control.New(control.Options{Kernel: d.kernel, Log: d.log(), Services: &d.saved})
	vips := vrrp.NewSet(vrrp.Options{Log: d.log(), History: e.History(), Saver: d.store.Records("yield"), Kernel: d.kernel, Health: e.Health})
	d.engine, d.vips, d.end, d.policy = e, vips, end, nil
	d.running.Go(func() { e.Run(ctx) })
	d.running.Go(func() { vips.Run(ctx) })
	d.reload()
}

func (d *director) reload() {
	ctx, w := context.Background(), d.world
	p, err := policy.Load(ctx, "policy.lua", []byte(w.policy), policy.Options{
		Log: d.log(), Kernel: d.kernel, Store: d.store, VIPs: d.vips, Globals: d.globals(),
		Allow: host.Permissions{Networks: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}},
	})
	if err != nil {
		w.Fatal(err)
	}
	if err := d.engine.Load(ctx, p.Config()); err != nil {
		w.Fatal(err)
	}
	d.vips.Declare(p.Config().VIPs)
	if d.policy != nil {
		d.policy.Close(ctx)
	}
	d.policy = p
}

func (d *director) stop() {
	d.end()
	if d.policy != nil {
		d.policy.Close(context.Background())
	}
	d.running.Wait()
}

func (d *director) globals() map[string]lua.LGFunction {
	w := d.world
	ofMachine := func(f func(n int) string) lua.LGFunction {
		return func(L *lua.LState) int {
			L.Push(lua.LString(f(L.CheckInt(1))))
			return 1
		}
	}
	return map[string]lua.LGFunction{
		"probe": ofMachine(func(n int) string {
			switch m := w.machine(n); {
			case m.condition != healthy:
				return "down"
			case m.isReplica:
				return "replica"
			}
			return "up"
		}),
		"listing": ofMachine(func(n int) string { return string(w.machine(n).listing) }),
		"update":  ofMachine(func(n int) string { w.update(n); return "" }),
		"repair":  ofMachine(func(n int) string { w.repair(n); return "" }),
		"is_master": func(L *lua.LState) int {
			w.locked(func() { L.Push(lua.LBool(w.master == d.index)) })
			return 1
		},
	}
}

func (d *director) parts() (*control.Engine, *vrrp.Set) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.engine, d.vips
}

func (d *director) Status(ctx context.Context) (status.Status, error) {
	e, vips := d.parts()
	all, err := e.Status(ctx)
	for _, p := range all.Policies {
		for i := range p.Services {
			p.Services[i].ShowVIP(status.ServiceVIPsOf(vips.Status(), nil))
		}
	}
	return all, err
}

func (d *director) Command(ctx context.Context, cmd request.Command) ([]request.Result, error) {
	e, _ := d.parts()
	return e.Command(ctx, cmd.From(""))
}

func (d *director) mustCommand(cmd request.Command) {
	d.world.Helper()
	if _, err := d.Command(context.Background(), cmd); err != nil {
		d.world.Fatal(err)
	}
}

// runCommand is luavs roll.
func (d *director) runCommand(o Options) error {
	o.Batch, o.Timeout = max(1, o.Batch), rollTimeout
	if o.Progress == nil {
		o.Progress = io.Discard
	}
	if o.Update == nil {
		o.Update = func(_ context.Context, s Server) error {
			d.world.update(numberOf(s.Addr))
			time.Sleep(updateTakes)
			return nil
		}
	}
	return Run(context.Background(), d, o)
}

// runJob is luavs jobs --run, for at most an hour.
func (d *director) runJob(name string) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
	defer cancel()
	e, _ := d.parts()
	run, err := e.RunJob(ctx, request.Job{Name: name})
	if err == nil && run.Result != status.JobOK {
		return errors.New(run.Error)
	}
	return err
}

// savedState is the state directory.
type savedState struct{ sync.Map }

func (s *savedState) Save(key ipvs.ServiceKey, k *model.SavedService) { s.Store(key, k) }
func (s *savedState) Sync(context.Context) error                      { return nil }

func (s *savedState) Recall() map[ipvs.ServiceKey]*model.SavedService {
	all := map[ipvs.ServiceKey]*model.SavedService{}
	for key, value := range s.Range {
		if k := value.(*model.SavedService); k != nil {
			all[key.(ipvs.ServiceKey)] = k
		}
	}
	return all
}
