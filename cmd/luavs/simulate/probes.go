package simulate

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/cmd/luavs/simulate/faults"
	"luavs/engine/config"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/pool/discovery"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/policy"
)

// lookEvery is how often files are read: nothing may wait for the system to tell of a change.
const lookEvery = time.Second

// simulateClaims lets a job with once make up its runs as it does with share. A test has no other director that could
// have begun them, so this one counts as having always been in charge.
func simulateClaims(once *model.JobOnce) {
	actual := once.Leadership
	once.Leadership = func() model.Leadership {
		lead := actual()
		lead.Since = time.Time{}
		return lead
	}
}

// simulate makes a config ask the world instead of the network.
func (d *daemon) simulate(c config.Config) config.Config {
	for i := range c.Jobs {
		c.Jobs[i].Files = nil
		if tracking := c.Jobs[i].Tracking; tracking != nil {
			tracking.Jitter = 0
			if tracking.Once != nil && c.Share != nil {
				simulateClaims(tracking.Once)
			}
		}
	}
	watchers := map[model.Watcher]*simulatedWatcher{}
	for i := range c.Services {
		s := &c.Services[i]
		for i := range s.Servers {
			s.Servers[i] = d.simulateServer(s.Servers[i], s)
		}
		for i := range s.Sources {
			d.simulateSource(&s.Sources[i], watchers)
		}
		s.Observe = d.simulateObserve(s.Observe)
		s.PortProbe = d.simulateOptionalCheck(s.PortProbe)
		join := s.Join
		s.Join = func(m model.DynamicServer) (model.Server, error) {
			server, err := join(m)
			return d.simulateServer(server, s), err
		}
		if s.Decider != nil {
			s.Decider = watchedDecider{s.Decider, &d.world}
		}
	}
	c.Tracks = d.simulateTracks(c.Tracks)
	return c
}

func (d *daemon) simulateServer(s model.Server, of *model.Service) model.Server {
	d.locked(func() { d.serverNames[s.Destination.Addr] = s.Name })
	addr := s.Destination.Addr
	d.noteUse(addr, addr, "")
	s.Checks = slices.Clone(s.Checks)
	for i := range s.Checks {
		c := &s.Checks[i]
		d.noteUse(addr, addr, c.ID)
		d.noteUse(c.Target(addr), addr, c.ID)
		c.Jitter = 0 // a story has the same end each time
		switch real := c.Probe.(type) {
		case checks.TTL:
			name, limit := real.Awaits()
			d.reportFor(request.Report{Server: s.Destination.Addr.String(), Service: of.Spec.ServiceKey.String(), Check: name, Outcome: "pass"}, limit/2)
		case checks.File:
			c.Probe, c.Schedule = fileProbe{real, d.root}, schedule.Every(lookEvery)
		default:
			if _, ok := real.(check.Simulator); !ok && !policy.IsScript(real) {
				d.fault("the check " + c.ID + " has no simulation, so a test cannot tell whether it would pass")
			}
			c.Probe = &probe{*c, &d.world}
			c.Evaluator = d.simulateEvaluator(c.Evaluator)
		}
	}
	return s
}

// simulateObserve returns the settings with probes that ask the world. They may be nil.
func (d *daemon) simulateObserve(real *model.Observe) *model.Observe {
	if real == nil {
		return nil
	}
	o := *real
	o.Port = d.simulateOptionalCheck(real.Port)
	o.Handshake = d.simulateOptionalCheck(real.Handshake)
	return &o
}

func (d *daemon) simulateOptionalCheck(real *model.Check) *model.Check {
	if real == nil {
		return nil
	}
	c := *real
	c.Probe = &probe{*real, &d.world}
	return &c
}

// A probe is a check of a simulated server.
type probe struct {
	real  model.Check
	world *world
}

func (p *probe) Asks(server netip.AddrPort) netip.AddrPort { return p.real.Target(server) }

func (p *probe) Check(ctx context.Context, t check.Target) check.Result {
	addr := p.Asks(t.Addr)
	if p.real.ViaService {
		addr = t.Addr
	}
	return p.checkWith(ctx, t, p.world.behaviourForCheck(t.Addr, addr))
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
		result, isEvaluated := p.world.runCheckCode(ctx, t, policy.OwnScript(p.real.Probe), p.real.Probe.Check)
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
func (d *daemon) simulateSource(s *model.Discovery, watchers map[model.Watcher]*simulatedWatcher) {
	real, name, isScript := s.Source, s.ID, policy.IsScriptSource(s.Source)
	d.sources = append(d.sources, name)
	if watcher, ok := real.(model.Watcher); ok {
		if watchers[watcher] == nil {
			watchers[watcher] = &simulatedWatcher{daemon: d, name: name, real: watcher, isScript: isScript}
		}
		s.Source = watchers[watcher]
		return
	}
	file, isFile := real.(discovery.PrivateFile)
	if isFile {
		file.Path = d.root + file.Path
		real, s.Every = file, lookEvery
	}
	s.Source = sourceFunc(func(ctx context.Context) (model.Listing, error) {
		if l, given := d.listFor(name); given {
			return model.Listing{Members: l.members}, l.err
		}
		if !isFile && !isScript {
			return model.Listing{}, d.notAsked(name)
		}
		found, err := real.List(discovery.WithoutLookups(ctx))
		d.noteSourceError(ctx, name, err)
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
func (w *world) noteSourceError(ctx context.Context, source string, err error) {
	if _, ofCode := errors.AsType[*vm.Error](err); ofCode && ctx.Err() == nil {
		w.failure("source " + source + ": " + err.Error())
	}
}

// A watchedDecider is a policy function whose errors fail the test, and whose decisions the world knows.
type watchedDecider struct {
	model.Decider
	world *world
}

func (d watchedDecider) Decide(ctx context.Context, v *model.ServiceView) (model.Decision, error) {
	decision, err := d.Decider.Decide(ctx, v)
	if err != nil && !errors.Is(ctx.Err(), context.Canceled) {
		d.world.failure("policy function of " + v.Name + ": " + err.Error())
	}
	if err == nil {
		d.world.exclusive.Store(v.Spec.ServiceKey, decision.Exclusive)
	}
	return decision, err
}

// isExclusive reports whether the last decision for a virtual server was exclusive.
func (w *world) isExclusive(key ipvs.ServiceKey) bool {
	exclusive, hasDecided := w.exclusive.Load(key)
	return hasDecided && exclusive.(bool)
}
