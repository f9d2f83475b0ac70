package control

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"sync"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/jobs/window"
	"luavs/engine/model"
	"luavs/engine/pool/membership"
	"luavs/engine/rotation"
	"luavs/engine/rotation/drain"
	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
	"luavs/ipvs/plan"
)

// previewConcurrency is how many servers of a service a preview checks concurrently.
const previewConcurrency = 64

// A Previewer calculates what "luavs plan" prints. Its zero value runs no checks, and knows of no running daemon.
type Previewer struct {
	// Sysctls holds the kernel's IPVS settings, on which some rules of rotation depend.
	Sysctls hostcheck.Sysctls

	// Probe makes each source and each check run once.
	Probe bool

	// Probed, if not nil, receives the results of each service's sources and checks. It is called only if Probe is set.
	Probed func(*model.ServiceView)

	// Running holds the drains, weights and servers that were set in the running daemon, if there is one. They outlast
	// a reload, so the preview includes them.
	Running Running

	// Noted, if not nil, receives a sentence for each server that does not get what the policy alone would give it,
	// and for each removal that cuts connections.
	Noted func(string)
}

// Preview returns the steps that activating c would take on a kernel with the given table, without taking them. The
// steps lead to the table that the daemon settles on, so they include removals that a drain or a limit would delay.
//
// If Probe is false, each server counts as up, and discovery sources are assumed to list the servers in the kernel. If
// it is true, each source and each check runs once, except that checks through IPVS count as passed.
//
// The steps cover only the services that c declares. [Previewer.Gone] deletes those that it no longer declares, and
// [PreviewPaths] covers the private services of checks through IPVS.
//
// If the policy function of a service fails, the error names the service, and only its steps are left out. If ctx is
// cancelled during the probes, there are no steps at all.
func (p Previewer) Preview(ctx context.Context, c config.Config, table ipvs.Table) ([]plan.Step, error) {
	p.Running = p.Running.renumbered(c)
	kernel := plan.ByKey(table)
	maintenance := window.MaintenanceAt(p.Running.unpausedWindows(c), time.Now())
	var views previewViews
	if c.Handle != nil {
		endPreview := c.Handle.ShowPreview(views.of)
		defer endPreview()
	}

	var plain, withFunction []*service
	for _, decl := range c.Services {
		s := &service{env: &serviceEnv{name: c.Name}, decl: &decl}
		s.entry.Sysctls = p.Sysctls
		s.entry.Actual = Unpinned(kernel[s.key()], decl.Spec)
		view := p.prepare(ctx, s, maintenance)
		views.store(view)
		if decl.Decider == nil {
			plain = append(plain, s)
		} else {
			withFunction = append(withFunction, s)
		}
	}

	// A cancelled check says nothing about its server, so the steps would remove servers that may be healthy.
	if p.Probe && ctx.Err() != nil {
		return nil, fmt.Errorf("%s: the checks were interrupted: %w", c.Name, ctx.Err())
	}

	// Services without a policy function are decided first, because a policy function may read their rotation.
	var before, desired ipvs.Table
	var failed []error
	for _, s := range append(plain, withFunction...) {
		entry, err := p.decide(ctx, s, &views)
		if err != nil {
			failed = append(failed, fmt.Errorf("%s: virtual server %s: %w", c.Name, s.decl.Name, err))
			continue
		}
		before = append(before, plan.TableOf(s.entry.Actual)...)
		desired = append(desired, plan.TableOf(entry)...)
	}
	return plan.Plan(before, desired), errors.Join(failed...)
}

// previewViews holds the latest view of each service of a preview. Policy functions read it from their goroutines.
type previewViews struct{ byKey sync.Map }

func (p *previewViews) store(v *model.ServiceView) { p.byKey.Store(v.Spec.ServiceKey, v) }

func (p *previewViews) of(key ipvs.ServiceKey) *model.ServiceView {
	found, _ := p.byKey.Load(key)
	v, _ := found.(*model.ServiceView)
	return v
}

// prepare gives a service the servers, health and admin states that it would have, and returns its view.
func (p Previewer) prepare(ctx context.Context, s *service, maintenance window.Maintenance) *model.ServiceView {
	if s.entry.Actual != nil {
		s.entry.Applied = s.entry.Actual
		s.members = plan.Destinations(s.entry.Actual)
	}

	sources := p.listServers(ctx, s)
	newView := func() *model.ServiceView {
		v := s.newView()
		v.Sources = sources
		return v
	}

	p.check(ctx, s)
	if p.Probe && p.Probed != nil {
		p.Probed(newView())
	}

	p.applyOverrides(s, maintenance)
	return newView()
}

// listServers gives a service its declared, added and discovered servers, and returns the state of its sources.
func (p Previewer) listServers(ctx context.Context, s *service) (sources []model.SourceView) {
	running := p.Running.servers[s.key()]
	s.listed, sources = membership.PreviewList(ctx, s.decl, s.entry.Actual, running.listedIn(s.entry.Actual), p.Probe)
	running.addServers(&s.listed)

	// The errors name servers that do not fit the service. The daemon leaves those out too, so the steps are the same.
	declarations, _ := s.listed.Resolve()
	var servers server.List
	for _, d := range declarations {
		servers = append(servers, server.New(s.decl, d))
	}
	s.roster.SetListed(servers)
	return sources
}

// applyOverrides gives the servers of a service the weights that were set in the daemon, and the admin states (drains
// and maintenance) that come from the daemon, from discovery sources and from maintenance windows.
func (p Previewer) applyOverrides(s *service, maintenance window.Maintenance) {
	running := p.Running.servers[s.key()]
	running.restore(s)
	s.updateListedAdminStates(everyEntry, func(srv *server.Server, listed model.AdminStateSet) { s.storeAdminStates(srv.Addr(), listed) })

	now := time.Now()
	update := func(srv *server.Server) {
		all := maintenance.AdminStates(s.subject(srv), s.adminStates[srv.Addr()], now)
		srv.Update(all.InEffect(), now)
		srv.SetOtherAdminStates(all.Others())
	}
	for _, srv := range s.roster.Listed() {
		update(srv)
	}
	for _, srv := range s.doubts.Resolve(s.facts()) {
		update(srv)
	}
}

// check determines the health of a service's servers. With Probe it runs each check once, and otherwise they are up.
func (p Previewer) check(ctx context.Context, s *service) {
	var wg sync.WaitGroup
	slots := make(chan struct{}, previewConcurrency)
	for _, srv := range s.roster.Listed() {
		if !p.Probe {
			srv.UseResults(ctx, nil)
			continue
		}
		wg.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			results := runChecks(ctx, s.decl, srv.Declared())
			srv.UseResults(ctx, results)
		})
	}
	wg.Wait()
}

// runChecks runs each check of a server once.
func runChecks(ctx context.Context, decl *model.Service, srv *model.Server) (results []*monitor.Monitor) {
	target := monitor.TargetOf(decl, srv, "")
	for i := range srv.Checks {
		c := &srv.Checks[i]
		result := previewResult(ctx, c, target)
		results = append(results, monitor.FromResult(c, result, time.Now()))
	}
	return results
}

// decide returns the kernel entry that results from the policy's decision and the rules of rotation, and updates the
// service's view.
func (p Previewer) decide(ctx context.Context, s *service, views *previewViews) (*ipvs.Entry, error) {
	v := views.of(s.key())
	d := s.decideWithoutFunction()
	if s.decl.Decider != nil {
		var err error
		d, err = s.facts().FailOpen().Decide(v, policyOf(ctx, s.decl.Decider))
		if err != nil {
			return nil, err
		}
	}
	facts := s.facts()
	facts.Now = time.Now()
	r, members := rotation.ApplyAll(facts, d)

	after := *v
	after.Members = members
	after.Held = r.Step.Postponed // Both fields list the removals that max_change delays.
	after.Standby = d.Standby
	after.Quorum = r.Quorum
	after.FailingOpen = d.FailingOpen
	after.Settled = true
	views.store(&after)
	if p.Noted != nil {
		p.explain(&after, d)
		p.warnOfRemovals(s, r.Departures)
	}
	return r.Desired, nil
}

// explain passes to Noted the policy's reason, the servers that are drained or in maintenance, and those for which a
// rule of rotation overrides the decision.
func (p Previewer) explain(v *model.ServiceView, d model.Decision) {
	if d.Reason != "" {
		p.Noted(v.Name + ": policy: " + d.Reason)
	}
	for _, srv := range v.Servers {
		if a := v.Assess(srv.Destination.Addr); a.KeptOut {
			p.Noted(fmt.Sprintf("%s: %s is kept out by %s (%s)", v.Name, srv.Name, a.KeptOutBy, srv.AdminState.WhyText()))
		}
	}
	override := rotation.Explainer(v)
	for _, dest := range plan.Union(d.Members, v.Serving()) {
		returned, selected := plan.Find(d.Members, dest.Addr)
		why := override(model.Choice{Addr: dest.Addr, Selected: selected, Settings: returned})
		if why == "" || v.Assess(dest.Addr).KeptOut {
			continue
		}
		name := dest.Addr.String()
		if srv := v.Server(dest.Addr); srv != nil {
			name = srv.Name
		}
		p.Noted(fmt.Sprintf("%s: %s: %s", v.Name, name, why))
	}
}

// previewResult runs a check once. A data-path check counts as passed, because its private service does not exist yet.
func previewResult(ctx context.Context, c *model.Check, t check.Target) check.Result {
	if c.ViaService {
		return check.Result{Outcome: check.Pass, Reason: "assumed to pass"}
	}
	return monitor.RunCheck(ctx, c, t)
}

// A preview warns of the open connections that a removal would cut, and that the field drain would keep.

// warnOfRemovals covers the servers that a virtual server no longer has.
func (p Previewer) warnOfRemovals(s *service, departures []rotation.Departure) {
	for _, d := range departures {
		addr := d.Destination.Addr
		isRemoved := s.server(addr) == nil && d.GraceCause == drain.NoCause && !s.decl.IsSorryPage(addr)
		drains, isSet := p.Running.drains[serverKey{s.key(), addr}]
		if !isSet {
			drains = s.decl.Drain > 0 || s.facts().FinishesRequests(presumedServer(s.decl, addr))
		}
		if isRemoved && !drains {
			p.warnOfCut(s.decl.Spec, *plan.DestinationAt(s.entry.Actual, addr))
		}
	}
}

// presumedServer returns a removed server with the checks of its virtual server, because a preview cannot know its own.
// It returns nil if the address could not be one of its servers.
func presumedServer(decl *model.Service, addr netip.AddrPort) *server.Server {
	if decl.Join == nil {
		return nil
	}
	declared, err := decl.Join(model.DynamicServer{Addr: addr})
	if err != nil {
		return nil
	}
	return server.New(decl, server.Declaration{Server: &declared})
}

// warnOfDeletion covers the servers of a virtual server that is no longer declared.
func (p Previewer) warnOfDeletion(e ipvs.Entry) {
	for _, d := range e.Destinations {
		if !p.Running.drains[serverKey{e.ServiceKey, d.Addr}] {
			p.warnOfCut(e.Service, d)
		}
	}
}

func (p Previewer) warnOfCut(spec ipvs.Service, d ipvs.DestinationEntry) {
	if p.Noted != nil && d.Active > 0 && model.Drains(spec) {
		p.Noted(fmt.Sprintf(`warning: %v: removing %v cuts its open connections (%d); to let them finish, first set drain, as in drain = "5m"`,
			spec.ServiceKey, d.Addr, d.Active))
	}
}
