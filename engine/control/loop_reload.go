package control

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/jobs/joblog"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/pool/roster"
	"luavs/ipvs"
)

// A reload replaces the loop's config in one piece. What the new config declares again keeps its state, and the late
// results of the old one's code are ignored.

// activeConfig is the version of its policy that a loop currently runs.
type activeConfig struct {
	// ctx is cancelled when another config becomes active.
	ctx    context.Context
	cancel context.CancelFunc

	// generation increases with each config, so that late results for an earlier one can be recognised and ignored.
	generation int
	since      time.Time

	// These fields are copied from [config.Config], which describes them.
	restarted string
	usage     func() model.Usage
	problems  func() []problem.Problem
	dismiss   func(problem.Problem) bool
	console   model.Console
	remedies  []model.Remedy
	notifiers map[string]model.PauseSwitch
	emptying  config.Emptying

	// These are [config.Config.IsUnedited] and [config.Config.HasNotifier].
	isUnedited, hasNotifier bool

	// hints tell the operator what the reload has left undone; see [successor].
	hints []string

	// work is the same for all configs of the loop.
	work *joblog.Supervisor

	// The policy's code calls handle, which forwards to control while this config is active or finishing its runs.
	handle *model.Handle
	api    *policyAPI
}

// startGeneration cancels the background work of the active config, and makes the loop ignore its late results.
func (l *loop) startGeneration() {
	l.config.cancel()
	l.config.ctx, l.config.cancel = context.WithCancel(l.ctx)
	l.monitors.Reload()
	l.config.generation++
}

// disconnect makes sure that the code of the config can change nothing.
func (c *activeConfig) disconnect() {
	if c.handle != nil {
		c.handle.Connect(nil)
	}
}

// dismissFailures ends those problems that are failures of the config's functions, and returns their evidence.
// The failure of a job stays, because an operator can run the job again.
func (c *activeConfig) dismissFailures(problems []problem.Problem) (dismissed []string) {
	for _, p := range problems {
		if p.Name != problem.FunctionFailed || c.dismiss == nil {
			continue
		}
		hasEnded := c.dismiss(p)
		if hasEnded {
			dismissed = append(dismissed, p.Evidence)
		}
	}
	return dismissed
}

// setHandle connects the handle of the active config to the loop. It may be nil.
func (l *loop) setHandle(h *model.Handle, declared []model.Service) {
	l.config.api = nil
	l.config.handle = h
	if h != nil {
		l.config.api = &policyAPI{l: l, handle: h, declared: declared, outranked: map[serverKey]bool{}}
		h.Connect(l.config.api)
	}
}

// inBackground runs work that may block in a goroutine of its own, and then runs the function that
// it returns in the loop. The context of the work ends when the active config is replaced.
func (l *loop) inBackground(work func(ctx context.Context) (done func())) {
	ctx := l.config.ctx
	l.tasks.Go(func() {
		done := work(ctx)
		l.send(done)
	})
}

// probe runs a check once in the background, without a monitor, and then calls done in the loop. done learns whether a
// reload has cancelled the run.
func (l *loop) probe(c *model.Check, target check.Target, done func(result check.Result, wasCancelled bool)) {
	l.inBackground(func(ctx context.Context) func() {
		result := monitor.RunCheck(ctx, c, target)
		wasCancelled := ctx.Err() != nil
		return func() { done(result, wasCancelled) }
	})
}

// A successor is an observer that continues the work of the observer that it replaces, such as pending handlers.
// TakeOver must not block. It returns hints for the operator about what the reload has left undone.
type successor interface {
	TakeOver(previous model.Observer) (hints []string)
}

// A preparer is an observer that has to settle the identities of its config's jobs and checks, which depend on the
// previous version of the policy. Prepare is called before any use of the config, and must not block.
type preparer interface{ Prepare() }

// A restorer is an observer that continues from the previous process. Restore is called for the first config of a loop,
// and must not block.
type restorer interface{ Restore() }

// activate makes a config active. Services, servers and checks keep their state if the config declares them again, with
// the same key, address or ID respectively. The code of the previous config begins nothing new.
func (l *loop) activate(c config.Config) {
	if c.Handle != nil && c.Restarted == "" {
		l.log.Info("policy applied")
	}
	if p, ok := c.Observer.(preparer); ok {
		p.Prepare()
	}
	isFirst := l.config.generation == 0
	// The loop of a deleted policy lasts while its services drain, but without any code.
	hadNoCode := l.config.handle == nil && l.events.observer == nil
	l.replaceCode(c, isFirst)

	l.monitors.Configure(c)
	const isNewConfig = true
	finishAssigning := l.monitors.BeginAssign(isNewConfig)
	l.declare(c.Services)
	l.tracks.Declare(c.Tracks, l.monitors, l.config.since)
	finishAssigning()

	l.windows.Declare(c.Windows, time.Now())
	l.declarePaths()
	l.observing.declare()
	l.jobs.Declare(c.Jobs, c.Group)
	l.readAfterReload()

	l.counters.Loads++
	kind := model.EventReload
	if hadNoCode {
		kind = model.EventStart
	}
	l.events.record(event{kind: kind})
}

// replaceCode retires the code of the previous config, and connects the code of the new one to the loop.
func (l *loop) replaceCode(c config.Config, isFirst bool) {
	// The new handle is connected first, because a queued event can reach the new code as soon as it has the work.
	previous := l.config
	l.setHandle(c.Handle, c.Services)
	isFinishing := l.config.work.Replace(c.Work)
	if !isFinishing && previous.handle != c.Handle {
		previous.disconnect()
	}
	l.startGeneration()

	l.config.since = time.Now()
	l.config.restarted = c.Restarted
	l.config.problems = c.Problems
	l.config.dismiss = c.Dismiss
	l.config.usage = c.Usage
	l.config.console = c.Console
	l.config.remedies = c.Remedies
	l.config.notifiers = c.Notifiers
	l.config.hasNotifier = c.HasNotifier
	l.config.isUnedited = c.IsUnedited
	l.config.emptying = c.Emptying

	l.config.hints = c.Hints
	if next, ok := c.Observer.(successor); ok && !isFirst {
		l.config.hints = slices.Concat(c.Hints, next.TakeOver(l.events.observer))
	}
	if first, ok := c.Observer.(restorer); ok && isFirst {
		first.Restore()
	}
	l.events.observer = c.Observer
	// TakeOver may cancel runs, and only the schedules of the old jobs tell whether those need a warning.
	l.jobs.StopAll()
}

// declare replaces the declared services of the loop, and removes those that are not declared
// any more.
func (l *loop) declare(decls []model.Service) {
	dropped := maps.Clone(l.services.declared)
	sequence := make([]ipvs.ServiceKey, len(decls))
	var added []*service
	for i := range decls {
		key := decls[i].Spec.ServiceKey
		isNew := dropped[key] == nil && l.shared.peek(key) == nil
		sequence[i] = key
		delete(dropped, key)
		l.declareService(&decls[i])
		if isNew {
			added = append(added, l.services.declared[key])
		}
	}
	l.services.sequence = sequence

	now := time.Now()
	for s := range l.services.inOrder() {
		l.updateServers(s, now)
		l.changes.add(s, inputChanged)
	}

	hold := l.shared.isHolding.Load()
	for key, s := range dropped {
		delete(l.services.declared, key)
		delete(l.ignored, key)
		delete(l.overrides.spared, key)
		for _, srv := range s.roster.All() {
			l.stopRecovery(srv)
		}
		l.removeService(s, hold, l.config.since)
	}
	l.inheritCommands(added)
}

// declareService applies the declaration of one service, which may be declared already, new, or being removed.
func (l *loop) declareService(decl *model.Service) {
	key := decl.Spec.ServiceKey
	var restored []model.Added
	s, wasDeclared := l.services.declared[key]
	if !wasDeclared {
		s, restored = l.takeBack(key)
		if s == nil {
			s, restored = l.newService(key)
		}
		l.services.declared[key] = s
	}

	decl, restored = l.keepIfEmptied(s, decl, restored)
	l.redeclare(s, decl, restored)
	if s.phase == phaseUnread {
		s.restoreRemoved(l.shared.peek(key), l.monitors, l.config.since)
	}
	s.retryAdditions()
	l.restoreTakenBack(s, l.config.since)
	s.assumeDrainingUp()
	l.changes.add(s, countersChanged)
	if !wasDeclared {
		// This comes last, because it makes the service visible to other goroutines.
		l.services.views.Store(key, s)
	}
}

// newService returns a service with its commands, and the servers that it had from commands and sources before a
// restart, in another policy, or before it was removed for a short time.
func (l *loop) newService(key ipvs.ServiceKey) (s *service, restored []model.Added) {
	saved := l.shared.peek(key)
	serviceCommands, remains := l.shared.commands.Open(key, saved)
	s = &service{env: &l.serviceEnv, commands: serviceCommands, lastGood: remains.Decision}
	return s, s.restoreAdminStates(cmp.Or(saved, &remains))
}

// updateServers updates each server of a service after its checks were declared again.
func (l *loop) updateServers(s *service, now time.Time) {
	if s.isManaged() {
		for _, srv := range s.roster.All() {
			l.updateServer(srv, s, now)
			l.catchUpCombiner(srv, s)
		}
		s.rerunLuaChecks()
	}
}

// redeclare gives a service a new declaration, and keeps its state. The restored servers are those from the saved state
// that were added or discovered at run time.
func (l *loop) redeclare(s *service, decl *model.Service, restored []model.Added) {
	s.decl = decl
	// A call of the previous policy function may still be running, but callPolicy drops its result.
	s.deciding = false
	s.decisionError = ""
	s.noneCompetes = false
	s.forgetAwaitedServers()
	l.paces.end(s)

	now := l.config.since
	l.shared.sourceless.noteLists(s, restored)
	l.sources.Declare(&s.listed, decl, s.roster.Listed(), restored, now)
	all, rejected := s.listed.Resolve()
	l.recordIgnored(s, rejected)
	slowStart := s.joinsSlowly(all)
	next, removed := s.roster.Listed().Match(all,
		func(srv *server.Server, d server.Declaration) { l.redeclareServer(s, srv, d, now) },
		func(d server.Declaration) *server.Server { return l.newServer(s, d, slowStart, now) })
	s.roster.SetListed(next)
	for _, id := range l.shared.noteUnlisted(s, restored) {
		l.shared.sourceless.add(l, s, departedView(id))
	}
	for _, srv := range removed {
		l.shared.sourceless.add(l, s, srv.View(s.entry.Actual))
	}
	l.removeServers(s, removed, now)
	for _, srv := range s.roster.Removed() {
		l.redeclareServer(s, srv, roster.Redeclaration(decl, srv), now)
	}
}

// redeclareServer gives a server a new declaration, and keeps its state.
func (l *loop) redeclareServer(s *service, srv *server.Server, d server.Declaration, now time.Time) {
	l.stopRecovery(srv)
	srv.Redeclare(s.decl, d)
	srv.Assign(l.monitors, now)
	l.scheduleRecovery(srv, now)
}
