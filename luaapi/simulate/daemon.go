package simulate

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/control"
	"luavs/engine/control/request"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/store"
	"luavs/internal/files/regularfile"
	"luavs/internal/metrics"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/alertlib"
	"luavs/luaapi/policy"
	"luavs/luaapi/policy/follow"
)

// A daemon is LuaVS in a world. Only the goroutine of the story calls its methods, but for reportFor.
type daemon struct {
	world
	kernel   *kernel
	root     string // stands for /
	options  policy.Options
	saved    savedState
	jobs     savedJobs
	texts    map[string][]byte        // of the policies, by path
	data     map[string][]byte        // overrides files in their directories, by name; nil for a deleted file
	followed map[string]follow.Values // of data.follow, by path
	sources  []string                 // the names of their sources

	// While it runs:
	engine    *control.Engine
	metrics   *metrics.Registry
	policies  map[string]*policy.Policy
	ctx       context.Context
	end       func()
	tasks     sync.WaitGroup
	reporting sync.Map // by reporter
}

func newDaemon(lifetime context.Context, root string) *daemon {
	d := &daemon{root: root, texts: map[string][]byte{}, data: map[string][]byte{}, followed: map[string]follow.Values{}}
	d.behaviours, d.serverNames, d.env = map[netip.AddrPort]behaviour{}, map[netip.AddrPort]string{}, map[string]string{}
	d.lifetime, d.uses = lifetime, map[netip.AddrPort]addressUse{}
	d.tracks.checks = map[string][]string{}
	d.kernel = newKernel(&d.timeline)
	d.kernel.AllowMixedFamilies() // The policy may be one for the proxy.
	d.options = policy.Options{
		Kernel: d.kernel, Log: slog.New(&d.timeline), Store: store.Volatile(), VM: vm.Options{Seed: 1},
		Allow: host.Permissions{Programs: host.Programs{Allowed: true}, Folders: []string{"/"}, AnyEnv: true, AnySocket: true, Routes: true, Networks: []netip.Prefix{
			netip.MustParsePrefix("0.0.0.0/0"), netip.MustParsePrefix("::/0"),
		}},
		Mocks: &host.Mocks{HTTP: &d.world, Dial: d.dial, Call: d.call, Env: d.lookupEnv, Root: root},
		Full:  func(why error) { d.fault(why.Error()) },
		Failed: func(p problem.Name, what string, err error) {
			// A failed delivery is retried, so it does not fail the test.
			_, isLuaError := errors.AsType[*vm.Error](err)
			isNotifier := p == problem.NotifierFailed
			if isLuaError || !isNotifier {
				d.failure(what + ": " + err.Error())
			} else if errors.Is(err, alertlib.ErrInvalidBody) {
				d.remark("%s has sent nothing: %v", what, err)
			}
		},
	}
	return d
}

// begin sets the clock, which then is at the start of the year 2000, and the time zone.
func (d *daemon) begin(at time.Time) {
	time.Local = at.Location()
	time.Sleep(time.Until(at))
	d.timeline.mu.Lock()
	defer d.timeline.mu.Unlock()
	d.began = at
}

func readText(path string) ([]byte, error) { return regularfile.Read(path, compile.MaxSize) }

// load makes the present texts of some policies active, and starts the engine if it does not run.
func (d *daemon) load(paths ...string) error { return d.loadAs(config.EmptiedByCode, paths...) }

// loadAs is like load, for a reload whose cause decides whether a virtual server may lose all its servers.
func (d *daemon) loadAs(emptying config.Emptying, paths ...string) error {
	if d.engine == nil {
		d.engine, d.policies = control.New(d.kernel, d.options.Log), map[string]*policy.Policy{}
		d.ctx, d.end = context.WithCancel(context.Background())
		d.metrics = metrics.NewRegistry()
		d.engine.Rehearse()
		d.engine.UseSaver(&d.saved)
		d.engine.UseJobSaver(&d.jobs)
		d.options.VIPs = vrrp.NewSet(vrrp.Options{
			Log: d.options.Log, History: d.engine.History(), Saver: store.Volatile().Records("yield"), Kernel: d.kernel, Health: d.engine.Health,
		})
		vips := d.options.VIPs
		d.engine.UseDirector(func(s *status.Status) { s.VIPs = vips.Status() })
		d.engine.UseVIPs(vips.Status)
		d.tasks.Go(func() { d.engine.Run(d.ctx) })
		d.tasks.Go(func() { vips.Run(d.ctx) })
	}
	defer pass(0)
	d.engine.Hold()
	for _, path := range paths {
		options := d.options
		options.Folder = regularfile.SavedFolder(path, maps.Clone(d.data))
		options.Metrics = d.metrics
		options.Following = d.following(path)
		p, err := policy.Load(d.ctx, path, d.texts[path], options)
		if err != nil {
			d.observer.noteLoadError(err)
			return err
		}
		next := d.simulate(p.Config())
		next.Emptying = emptying
		if err := d.engine.Load(d.ctx, next); err != nil {
			return errors.Join(err, p.Close(d.ctx))
		}
		if old := d.policies[path]; old != nil {
			old.Retire(d.ctx)
		}
		d.policies[path], d.followed[path] = p, p.Followed()
	}
	var (
		configs []config.Config
		vips    []vrrp.Spec
	)
	for _, path := range slices.Sorted(maps.Keys(d.policies)) {
		config := d.policies[path].Config()
		configs = append(configs, config)
		vips = append(vips, config.VIPs...)
	}
	if err := config.RequireOnce(configs...); err != nil {
		return err
	}
	d.options.VIPs.Declare(vips)
	return d.engine.ReleaseExcept(d.ctx, d.awaitingData())
}

func (d *daemon) paths() []string { return slices.Sorted(maps.Keys(d.texts)) }

// shutDown ends the daemon as SIGTERM does.
func (d *daemon) shutDown() {
	if d.engine != nil {
		d.engine.FinishWork(d.ctx, model.BeforeExit, func() {})
	}
	d.stop()
}

// stop ends the daemon without waiting for running work.
func (d *daemon) stop() {
	if d.engine == nil {
		return
	}
	ctx, cancel := context.WithTimeout(d.ctx, time.Second)
	defer cancel()
	for _, p := range d.policies {
		p.Stop(ctx)
	}
	d.end()
	for _, p := range d.policies {
		p.Close(context.Background())
	}
	d.tasks.Wait()
	d.engine = nil
	d.reporting.Clear()
}

type reporter struct {
	request.Report
	every time.Duration
}

// reportFor sends reports to a check.ttl while its server is well, and the story sends none itself.
func (d *daemon) reportFor(r request.Report, every time.Duration) {
	addr, err := netip.ParseAddrPort(r.Server)
	if _, begun := d.reporting.LoadOrStore(reporter{r, every}, true); begun || err != nil {
		return
	}
	d.tasks.Go(func() {
		for pause := time.Millisecond; (check.Reply{After: pause}).Await(d.ctx) == nil; pause = every {
			if b := d.behaviourAt(addr); b.isHealthy() && !b.isReportedByTest {
				d.engine.Report(d.ctx, r) // it fails if the server is gone
			}
		}
	})
}

// services returns the status of all virtual servers.
func (d *daemon) services() (all []status.ServiceStatus) {
	if d.engine == nil {
		return nil
	}
	status, _ := d.engine.Status(d.ctx) // it runs
	for _, p := range status.Policies {
		all = append(all, p.Services...)
	}
	return all
}

// savedState is the state directory.
type savedState struct{ sync.Map }

func (s *savedState) Save(key ipvs.ServiceKey, k *model.SavedService) { s.Store(key, k) }
func (s *savedState) Sync(context.Context) error                      { return nil }

func (s *savedState) Recall() map[ipvs.ServiceKey]*model.SavedService {
	all := map[ipvs.ServiceKey]*model.SavedService{}
	for key, value := range s.Range {
		if k := value.(*model.SavedService); k != nil {
			onDisk := *k
			onDisk.QuorumTold = false
			all[key.(ipvs.ServiceKey)] = &onDisk
		}
	}
	return all
}
