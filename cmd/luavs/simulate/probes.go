package simulate

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/cmd/luavs/simulate/faults"
	"luavs/engine/config"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/pool/discovery"
	"luavs/internal/clock/schedule"
	"luavs/internal/feed"
	"luavs/ipvs"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/sourcelib"
	"luavs/luaapi/policy"
)

// The checks and sources of a policy are replaced by ones that query the simulated world.

// lookEvery is how often files are read: nothing may wait for the system to tell of a change.
const lookEvery = time.Second

// simulateClaims lets a job with once make up its runs as it does with share. A lone director has no peer that could
// have begun them, so it counts as having always been in charge.
func simulateClaims(once *model.JobOnce) {
	actual := once.Leadership
	once.Leadership = func() model.Leadership {
		lead := actual()
		lead.Since = time.Time{}
		return lead
	}
}

// simulate makes a config ask the world instead of the network.
func (p *process) simulate(c config.Config) config.Config {
	if p.pair != nil {
		p.takeAddresses(&c)
	}
	for i := range c.Jobs {
		c.Jobs[i].Files = nil
		if tracking := c.Jobs[i].Tracking; tracking != nil {
			tracking.Jitter = 0
			if tracking.Once != nil && c.Share != nil && p.pair == nil {
				simulateClaims(tracking.Once)
			}
		}
	}
	watchers := map[model.Watcher]*simulatedWatcher{}
	for i := range c.Services {
		s := &c.Services[i]
		for i := range s.Servers {
			s.Servers[i] = p.simulateServer(s.Servers[i], s)
		}
		for i := range s.Sources {
			p.simulateSource(&s.Sources[i], watchers)
		}
		s.Observe = p.simulateObserve(s.Observe)
		s.PortProbe = p.simulateOptionalCheck(s.PortProbe)
		join := s.Join
		s.Join = func(m model.DynamicServer) (model.Server, error) {
			server, err := join(m)
			return p.simulateServer(server, s), err
		}
		if s.Decider != nil {
			s.Decider = watchedDecider{s.Decider, p}
		}
	}
	c.Tracks = p.simulateTracks(c.Tracks)
	return c
}

func (p *process) simulateServer(s model.Server, of *model.Service) model.Server {
	p.locked(func() { p.serverNames[s.Destination.Addr] = s.Name })
	addr := s.Destination.Addr
	p.noteUse(addr, addr, "")
	s.Checks = slices.Clone(s.Checks)
	for i := range s.Checks {
		c := &s.Checks[i]
		p.noteUse(addr, addr, c.ID)
		p.noteUse(c.Target(addr), addr, c.ID)
		c.Jitter = 0 // a story has the same end each time
		switch real := c.Probe.(type) {
		case checks.TTL:
			name, limit := real.Awaits()
			p.reportFor(request.Report{Server: s.Destination.Addr.String(), Service: of.Spec.ServiceKey.String(), Check: name, Outcome: "pass"}, limit/2)
		case checks.File:
			c.Probe, c.Schedule = fileProbe{real, p.root}, schedule.Every(lookEvery)
		default:
			if _, ok := real.(check.Simulator); !ok && !policy.IsScript(real) {
				p.fault("the check " + c.ID + " has no simulation, so a test cannot tell whether it would pass")
			}
			c.Probe = &probe{*c, p}
			c.Evaluator = p.simulateEvaluator(c.Evaluator)
		}
	}
	return s
}

// simulateObserve returns the settings with probes that ask the world. They may be nil.
func (p *process) simulateObserve(real *model.Observe) *model.Observe {
	if real == nil {
		return nil
	}
	o := *real
	o.Port = p.simulateOptionalCheck(real.Port)
	o.Handshake = p.simulateOptionalCheck(real.Handshake)
	return &o
}

func (p *process) simulateOptionalCheck(real *model.Check) *model.Check {
	if real == nil {
		return nil
	}
	c := *real
	c.Probe = &probe{*real, p}
	return &c
}

// A probe is a check of a simulated server.
type probe struct {
	real    model.Check
	process *process
}

func (p *probe) Asks(server netip.AddrPort) netip.AddrPort { return p.real.Target(server) }

func (p *probe) Check(ctx context.Context, t check.Target) check.Result {
	addr := p.Asks(t.Addr)
	if p.real.ViaService {
		addr = t.Addr
	}
	if p.process.cannotReach(addr) {
		return p.checkWith(ctx, t, behaviour{Reply: check.Reply{Reach: check.Dead}})
	}
	return p.checkWith(ctx, t, p.process.behaviourForCheck(t.Addr, addr))
}

// checkWith returns the result for a server that behaves in a way.
func (p *probe) checkWith(ctx context.Context, t check.Target, b behaviour) check.Result {
	_, isAgent := p.real.Probe.(checks.Agent)
	isSpared := isAgent && b.failingChecks == "" && !p.real.Tracked
	if b.failure != "" && strings.Contains(p.real.ID, b.failingChecks) && !isSpared {
		return check.Result{Outcome: check.Fail, Cause: check.Status, Reason: b.failure}
	}
	if b.Reach == check.Dead && p.real.ConnectTimeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, p.real.ConnectTimeout)
		defer cancel()
	}
	if policy.IsScript(p.real.Probe) {
		result, isEvaluated := p.process.runCheckCode(ctx, t, policy.OwnScript(p.real.Probe), p.real.Probe.Check)
		if isEvaluated {
			return result
		}
	}
	result := checks.Simulate(ctx, p.real.Probe, t, b.Reply)
	hasPassed := result.Outcome == check.Pass
	if hasPassed && p.real.Evaluator != nil && result.Response == nil {
		p.noteMissingResponse(t, b.Reply)
	}
	return result
}

// A fileProbe is check.file in the files of the story.
type fileProbe struct {
	real checks.File
	root string
}

// Files tells the engine that the check says nothing about the network.
func (fileProbe) Files(check.Target) []string { return nil }

func (p fileProbe) Check(ctx context.Context, t check.Target) check.Result {
	p.real.Path = p.root + p.real.Path
	if p.real.Folder != "" {
		p.real.Folder = p.root + p.real.Folder
	}
	r := p.real.Check(ctx, t)
	r.Reason = strings.ReplaceAll(r.Reason, p.root, "")
	return r
}

// A list is what the story says a source returns.
type list struct {
	source  string // part of its name
	members []model.DynamicServer
	err     error
}

type sourceFunc func(context.Context) (model.Listing, error)

func (f sourceFunc) List(ctx context.Context) (model.Listing, error) { return f(ctx) }

var errNotAsked = errors.New("not queried in a simulation; in a test, set the servers with t:source")

// notAsked returns the error of a source for which the story has no list.
func (w *world) notAsked(source string) error {
	w.gap("source %s was not queried, and listed no servers; use t:source before t:load", source)
	w.observer.noteMissing(faults.Mock{Kind: faults.Source, Name: source, Value: `{ "192.0.2.1:80", "192.0.2.2:80" }`})
	return errNotAsked
}

// simulateSource replaces a source. Watchers has the stand-ins so far, so that a shared watcher stays shared.
func (p *process) simulateSource(s *model.Discovery, watchers map[model.Watcher]*simulatedWatcher) {
	real, name, isScript := s.Source, s.ID, sourcelib.IsScript(s.Source)
	p.locked(func() { p.sources = appendNew(p.sources, name) })
	if watcher, ok := real.(model.Watcher); ok {
		if watchers[watcher] == nil {
			watchers[watcher] = &simulatedWatcher{process: p, name: name, real: watcher, isScript: isScript}
		}
		s.Source = watchers[watcher]
		return
	}
	file, isFile := real.(discovery.PrivateFile)
	if isFile {
		file.Path = p.root + file.Path
		real, s.Every = file, lookEvery
	}
	s.Source = sourceFunc(func(ctx context.Context) (model.Listing, error) {
		if l, given := p.listFor(name); given {
			return model.Listing{Members: l.members}, l.err
		}
		if !isFile && !isScript {
			return model.Listing{}, p.notAsked(name)
		}
		found, err := real.List(discovery.WithoutLookups(ctx))
		p.noteSourceError(ctx, name, err)
		return found, err
	})
}

// listFor returns the last list that the test has given to a source.
func (w *world) listFor(source string) (l list, given bool) {
	var lists []list
	w.locked(func() { lists = w.lists })
	for _, l := range slices.Backward(lists) {
		if strings.Contains(source, l.source) {
			return l, true
		}
	}
	return list{}, false
}

// noteSourceError fails the test if the code of a source has a bug.
func (p *process) noteSourceError(ctx context.Context, source string, err error) {
	if _, ofCode := errors.AsType[*vm.Error](err); ofCode && ctx.Err() == nil {
		p.failure("source " + source + ": " + err.Error())
	}
}

// A watchedDecider is a policy function whose errors fail the test, and whose decisions the world knows.
type watchedDecider struct {
	model.Decider
	process *process
}

func (d watchedDecider) Decide(ctx context.Context, v *model.ServiceView) (model.Decision, error) {
	decision, err := d.Decider.Decide(ctx, v)
	if err != nil && !errors.Is(ctx.Err(), context.Canceled) {
		d.process.failure("policy function of " + v.Name + ": " + err.Error())
	}
	if err == nil {
		d.process.exclusive.Store(v.Spec.ServiceKey, decision.Exclusive)
	}
	return decision, err
}

// isExclusive reports whether the last decision for a virtual server was exclusive.
func (w *world) isExclusive(key ipvs.ServiceKey) bool {
	exclusive, hasDecided := w.exclusive.Load(key)
	return hasDecided && exclusive.(bool)
}

// A simulatedWatcher publishes each list of t:source immediately. Until there is one, a watch function of the policy
// runs against the world.
type simulatedWatcher struct {
	process  *process
	name     string
	real     model.Watcher
	isScript bool
}

func (w *simulatedWatcher) List(ctx context.Context) (model.Listing, error) {
	return feed.First(ctx, w.Watch)
}

func (w *simulatedWatcher) Watch(ctx context.Context, publish func(model.Listing, error)) error {
	if _, given := w.process.listFor(w.name); !given {
		if replaced, err := w.watchUntilGiven(ctx, publish); !replaced {
			return err
		}
	}
	for seen := feed.Version(0); ctx.Err() == nil; {
		l, _ := w.process.listFor(w.name)
		publish(model.Listing{Members: l.members}, l.err)
		_, seen, _ = w.process.listsChanged.Next(ctx, seen)
	}
	return nil
}

// watchUntilGiven runs the real watcher, and reports whether a list of the test has replaced it.
func (w *simulatedWatcher) watchUntilGiven(ctx context.Context, publish func(model.Listing, error)) (replaced bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	var waiter sync.WaitGroup
	waiter.Go(func() {
		defer cancel()
		for seen := feed.Version(0); ctx.Err() == nil && !replaced; {
			_, seen, _ = w.process.listsChanged.Next(ctx, seen)
			_, replaced = w.process.listFor(w.name)
		}
	})
	if w.isScript {
		err = w.real.Watch(discovery.WithoutLookups(ctx), publish)
		w.process.noteSourceError(ctx, w.name, err)
		cancel()
	} else {
		publish(model.Listing{}, w.process.notAsked(w.name))
	}
	waiter.Wait()
	return replaced, err
}
