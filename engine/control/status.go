package control

import (
	"context"
	"errors"
	"iter"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/jobs"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/ipvs"
	"luavs/ipvs/plan"
	"luavs/ipvs/proxy"
)

// statusBatchSize is roughly how many servers a loop copies for the status before it returns to its other work.
const statusBatchSize = 256

// Status returns a copy of the present state of all policies. Call it while Run runs.
func (e *Engine) Status(ctx context.Context) (status.Status, error) {
	stream, err := e.Stream(ctx)
	if err != nil {
		return stream.Status, err
	}
	return stream.Collect()
}

// Stream returns the state of all policies, but reads their services only while the caller iterates over them, until
// ctx is cancelled. Neither its memory use nor the time for which it blocks a loop grows with the number of services.
func (e *Engine) Stream(ctx context.Context) (status.Stream, error) {
	all, err := e.stream(ctx, everyService)
	all.Paths = e.paths.Stats()
	return all, err
}

// A selection says which services a status includes.
type selection bool

const (
	everyService selection = false
	// onlyTroubled selects the services that may have a problem.
	onlyTroubled selection = true
)

func (e *Engine) stream(ctx context.Context, which selection) (status.Stream, error) {
	all := status.Stream{Status: status.Status{Policies: []status.PolicyStatus{}, Now: time.Now()}}
	loops, err := e.runningLoops(ctx)
	for _, name := range slices.Sorted(maps.Keys(loops)) {
		l := loops[name]
		err = l.read(ctx, func() {
			now := time.Now()
			all.Policies = append(all.Policies, l.status(now))
			all.Reported = append(all.Reported, l.policyProblems(now)...)
		})
		if err != nil {
			break
		}
	}
	all.Stopping = e.shared.stop.Status()
	if e.describeDirector != nil {
		e.describeDirector(&all.Status)
	}
	balances := slices.ContainsFunc(slices.Collect(maps.Values(loops)), policyLoop.declaresVirtualServer)
	all.OnlyVIPs = err == nil && len(all.VIPs) > 0 && !balances

	annotate := e.problemAnnotator(all.Policies, all.Now)
	all.SetOpen(annotate(assess.DirectorProblems(all.Status)))
	flapping := flappingProblems(e.History(), all.Now)
	all.Services = func(policy string, suffices status.OutlineTest) iter.Seq2[status.ServiceStatus, error] {
		return loops[policy].serviceStatuses(ctx, which, suffices, flapping, func(s *status.ServiceStatus) {
			showClusterDrains(s, e.group.Load())
			e.showListener(s)
			s.Open = annotate(assess.OfService(policy, s).Open)
		})
	}
	return all, err
}

func (l policyLoop) declaresVirtualServer() bool {
	return slices.ContainsFunc(l.declares, func(key ipvs.ServiceKey) bool { return !key.IsMonitor() })
}

// A listeningDataplane accepts the clients of each virtual server itself, as the proxy does.
type listeningDataplane interface {
	Addr(ipvs.ServiceKey) netip.AddrPort
	Report(ipvs.ServiceKey) proxy.Report
}

// showListener sets [status.ServiceStatus.ServedAt] and Proxy, on which the problems of the virtual server depend.
func (e *Engine) showListener(s *status.ServiceStatus) {
	dataplane, ok := e.kernel.(listeningDataplane)
	if !ok {
		return
	}
	s.Proxy = new(dataplane.Report(s.View.Spec.ServiceKey))
	if s.Proxy.Undecided {
		s.Undecided = append(s.Undecided, problem.Key{Name: problem.ServiceAffected, Owner: s.Service})
	}
	if addr := dataplane.Addr(s.View.Spec.ServiceKey); addr.IsValid() {
		s.ServedAt = addr.String()
	}
}

// problemAnnotator returns a function that adds to problems when they began, and silences those that are only a
// consequence of the director's isolation.
func (e *Engine) problemAnnotator(policies []status.PolicyStatus, now time.Time) func([]problem.Problem) []problem.Problem {
	// Problems of the director as a whole have no policy. For them, any isolated policy counts.
	const director = ""
	isolated := map[string]bool{}
	for _, p := range policies {
		if p.Isolated {
			isolated[p.Name] = true
			isolated[director] = true
		}
	}
	return func(problems []problem.Problem) []problem.Problem {
		e.shared.problems.Date(problems, now)
		for i, p := range problems {
			problems[i].Silenced = isolated[p.Policy] && p.Name.Kind().FollowsIsolation
		}
		return problems
	}
}

// runningLoops returns the loop of each policy by name. The values are copies, so that the caller can use them outside
// the goroutine of Run.
func (e *Engine) runningLoops(ctx context.Context) (map[string]policyLoop, error) {
	loops := map[string]policyLoop{}
	err := e.do(ctx, func(running loopSet) error {
		for name, l := range running {
			loops[name] = *l
		}
		return nil
	})
	return loops, err
}

// read runs f in the loop. If the loop has stopped because its policy is gone, f does not run, and that is no error.
func (l policyLoop) read(ctx context.Context, f func()) error {
	err := l.callBeforeCycle(ctx, f)
	if errors.Is(err, model.ErrNotInForce) {
		return nil
	}
	return err
}

// status returns the status of the policy without its services. It must run in the loop.
func (l policyLoop) status(now time.Time) status.PolicyStatus {
	p := status.PolicyStatus{
		Name:     l.name,
		Since:    l.config.since,
		Removed:  l.unloaded,
		Stats:    l.counters.Export(now),
		Isolated: l.monitors.IsIsolated(),
		Services: []status.ServiceStatus{},
		Jobs:     l.jobs.Statuses(now),
		Windows:  l.windows.Statuses(l.name, now),
		Pauses:   jobs.PauseStatuses(l.pauseTargets()),
		Hints:    slices.Concat(l.config.hints, currentHints(l.events.observer), l.jobs.Hints(time.Now())),
	}
	for _, r := range l.config.remedies {
		p.Remedies = append(p.Remedies, r.Name)
	}
	p.Notifiers = l.config.notifierNames()
	if l.config.usage != nil {
		p.Usage = new(l.config.usage())
	}
	p.Work, p.MoreWork = l.config.work.Status()
	p.Interrupted = l.config.work.RecentlyInterrupted()
	p.OnceJobs = l.jobs.OnceSuccesses()
	if l.monitors.HasGivenUpIsolation() {
		p.Undecided = []problem.Key{{Name: problem.Isolated, Owner: l.name}}
	}
	return p
}

// serviceStatuses iterates over the status of the selected services, which it copies from the loop in batches. It calls
// finish for each status outside the loop.
func (l policyLoop) serviceStatuses(
	ctx context.Context, which selection, suffices status.OutlineTest, flapping problemsByService, finish func(*status.ServiceStatus),
) iter.Seq2[status.ServiceStatus, error] {
	return func(yield func(status.ServiceStatus, error) bool) {
		var remaining []*service
		for isFirst := true; isFirst || len(remaining) > 0; isFirst = false {
			var batch []status.Reading
			wanted := remaining
			// If the loop has stopped, the function below does not run, so remaining stays nil and the iteration ends.
			remaining = nil
			err := l.read(ctx, func() {
				raised := l.raisedProblemsAnd(flapping)
				if isFirst {
					wanted = l.selectServices(which, raised)
				}
				batch, remaining = l.readBatch(wanted, suffices, raised)
			})
			if err != nil {
				yield(status.ServiceStatus{}, err)
				return
			}

			for _, reading := range batch {
				s := reading.Status()
				finish(&s)
				if !yield(s, nil) {
					return
				}
			}
		}
	}
}

// selectServices returns the services for a status: the declared ones in the order of the policy, and then those that
// are being removed.
func (l policyLoop) selectServices(which selection, raised problemsByService) []*service {
	all := slices.Collect(l.services.inOrder())
	for _, key := range slices.SortedFunc(maps.Keys(l.services.removing), ipvs.ServiceKey.Compare) {
		all = append(all, l.services.removing[key])
	}
	if which == everyService {
		return all
	}
	return filter(all, func(s *service) bool { return l.isTroubled(s, raised) })
}

// readBatch copies the state of the first services, up to about statusBatchSize servers, and returns the remaining
// services. It skips those that have gone since they were selected.
func (l policyLoop) readBatch(services []*service, suffices status.OutlineTest, raised problemsByService) ([]status.Reading, []*service) {
	var batch []status.Reading
	size := 0
	for len(services) > 0 && size < statusBatchSize {
		s := l.services.find(services[0].key())
		services = services[1:]
		if s == nil {
			continue
		}
		size += s.size()
		if suffices != nil && l.isPlain(s, raised) {
			if r := s.outline(); suffices(&r) {
				batch = append(batch, r)
				continue
			}
		}
		r := l.reading(s)
		r.Problems = append(r.Problems, raised[s.key().String()]...)
		batch = append(batch, r)
	}
	return batch, services
}

// isPlain reports whether a service is plain, as [status.ServerOutline] defines it.
func (l policyLoop) isPlain(s *service, raised problemsByService) bool {
	listed := s.roster.Listed()
	hasOthers := len(s.members) != len(listed) || len(s.roster.Removed()) > 0 || len(s.postponed()) > 0
	if hasOthers || s.removing || s.isReopening() || l.isTroubled(s, raised) {
		return false
	}
	return !slices.ContainsFunc(listed, func(srv *server.Server) bool {
		member, _ := plan.Find(s.members, srv.Addr())
		return !srv.IsPlain() || !hasWeight(member)
	})
}

// outline is like reading for a plain service, but copies only what a row of a display shows.
func (s *service) outline() status.Reading {
	r := status.Reading{
		View:    &model.ServiceView{Policy: s.env.name, Name: s.decl.Name, Spec: s.decl.Spec, Settled: true, Reason: s.reason},
		Silence: s.decl.Silence,
		Outline: make([]status.ServerOutline, len(s.roster.Listed())),
	}
	s.history.AddTo(&r)
	for i, srv := range s.roster.Listed() {
		r.Outline[i] = status.ServerOutline{Name: srv.Name(), Addr: srv.Addr()}
	}
	status.CountActive(r.Outline, s.entry.Actual)
	return r
}

// reading copies the state of a service, so that its status can be built outside the loop.
func (l policyLoop) reading(s *service) status.Reading {
	problems := slices.DeleteFunc(l.serviceProblems(s), s.decl.Silence.Covers)
	view := s.newView()
	view.PinnedTo = l.table.PinnedTo(s.key())
	view.StartOverdue = s.beforeStart.IsOverdue(view, time.Now())
	view.Reasons = l.notesOn(s).Reasons(view)
	view.Problem = problems.firstEvidence()

	hints := []string{view.Hint, s.lastRemarks().hint, l.observing.hintFor(s)}
	hints = append(hints, s.ineffectiveSettings(l.monitors.Machine)...)
	hints = filter(hints, func(text string) bool { return text != "" })
	view.Hint = strings.Join(hints, "; ")

	r := status.Reading{
		View:     view,
		Kernel:   s.entry.Actual,
		PinnedTo: view.PinnedTo,
		Silence:  s.decl.Silence,
		Critical: s.decl.Critical,
		Problems: append(problems, l.overrides.sharedRuns(s).Warnings()...),
	}
	s.history.AddTo(&r)
	if s.entry.Error != "" && s.isManaged() {
		desired := s.placement(time.Now()).Entry
		r.Differs = plan.Plan(plan.TableOf(s.entry.Actual), plan.TableOf(desired))
	}
	return r
}
