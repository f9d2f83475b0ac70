package control

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/control/operator"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/pool/override"
	"luavs/internal/clock/schedule"
	"luavs/internal/textfmt"
	"luavs/ipvs"
)

// A command that breaks a limit for one target changes none. Package operator says what a command means, and this file
// checks its limits and writes it to the store of each loop.

// Command carries out an operator's command, in all services that have the server unless the command names one, and
// returns the servers that it has changed. An error that matches [model.ErrKeep] means that nothing has changed.
//
// If the engine saves its state, Command waits up to a second for the change to reach the disk. A slow or failing disk
// is no error here, because the command is in effect anyway; the [model.Saver] reports such failures.
func (e *Engine) Command(ctx context.Context, asked request.Submission) (changed []request.Result, err error) {
	c := operator.Command{Submission: asked}
	if c.IsLease() {
		return nil, e.do(ctx, func(loops loopSet) error { return changeLease(ctx, loops, c) })
	}
	if err := c.Validate(); err != nil {
		return nil, fmt.Errorf("%s: %w", cmp.Or(textfmt.OneLine(c.Do), "order"), err)
	}
	c.By = e.signature(c.By)
	err = e.do(ctx, func(loops loopSet) error {
		targets, err := findTargets(ctx, loops, c)
		if err != nil {
			return fmt.Errorf("%s: %w", c.Do, err)
		}
		run := newCommandRun(c)
		err = run.execute(ctx, targets)
		changed = run.results()
		if err != nil {
			return fmt.Errorf("%s: %w", c.Do, err)
		}
		return nil
	})
	e.shared.sync(ctx)
	slices.SortFunc(changed, func(a, b request.Result) int {
		return cmp.Or(cmp.Compare(a.Service, b.Service), cmp.Compare(a.Server, b.Server))
	})
	return changed, err
}

// signature returns the name under which an operator's command is recorded. In a cluster, it includes the director.
func (e *Engine) signature(name string) string {
	if g := e.group.Load(); g != nil {
		return cmp.Or(name, "an operator") + " on " + g.Name
	}
	return name
}

// changeLease carries out the command with which "luavs roll" changes its lease.
func changeLease(ctx context.Context, loops loopSet, c operator.Command) error {
	t, err := c.LeaseTarget(ctx, loops)
	if err != nil {
		return err
	}
	l := loops[t.Policy]
	return l.doBeforeCycle(ctx, func() error {
		return l.services.declared[t.ServiceKey].commands.Lease(override.LeaseVerb(c.Do), c.Author().Owner, l.groupStatus())
	})
}

// A commandRun carries out one operator command in the loops of the servers that it names.
type commandRun struct {
	operator.Command
	// applied holds the targets that have been changed so far.
	applied []commandTarget
	// left is the capacity that the command leaves in each service that has clients.
	left map[ipvs.ServiceKey]capacity
}

func newCommandRun(c operator.Command) *commandRun {
	return &commandRun{Command: c, left: map[ipvs.ServiceKey]capacity{}}
}

// A commandTarget is a target with its loop, and with what the command has done to it.
type commandTarget struct {
	operator.Target
	loop *policyLoop

	// warnings tell the operator what the command has undone or could not undo.
	warnings []string
	// newWeight is the weight that the command has set, if any.
	newWeight *int
	// activeBefore is how many active connections the server had just before the command. It is nil unless the command
	// can cut them off.
	activeBefore *uint32
	// entryBefore replaces it for a whole virtual server. It is the entry in the kernel, or nil.
	entryBefore *ipvs.Entry
}

func findTargets(ctx context.Context, loops loopSet, c operator.Command) (all []commandTarget, err error) {
	targets, err := c.Targets(ctx, loops)
	for _, t := range targets {
		all = append(all, commandTarget{Target: t, loop: loops[t.Policy]})
	}
	return all, err
}

// service returns the virtual server of the target. Only its loop may call it.
func (t commandTarget) service() *service { return t.loop.services.declared[t.ServiceKey] }

// execute applies the command to all targets, or to none if one of their loops refuses it.
//
// It enters the loop of the first target, checks the limits there, and recurses for the other loops before it changes
// anything. Each loop is therefore blocked between its check and its change, so nothing can invalidate the check. This
// cannot deadlock, because commands run one at a time and loops wait for each other nowhere else.
func (r *commandRun) execute(ctx context.Context, targets []commandTarget) error {
	if len(targets) == 0 {
		return nil
	}
	l := targets[0].loop
	own := filter(targets, func(t commandTarget) bool { return t.loop == l })
	others := filter(targets, func(t commandTarget) bool { return t.loop != l })
	return l.doBeforeCycle(ctx, func() error {
		if err := r.checkLimits(l, own); err != nil {
			return err
		}
		if err := r.execute(ctx, others); err != nil {
			return err
		}
		if r.TakesOut() || r.Do == request.DoRemove || r.Do == request.DoClose {
			countConnections(l, own)
		}
		return r.applyAll(own)
	})
}

// checkLimits returns an error if taking the targets of one loop out of rotation would leave too few servers, or the
// store of commands refuses it, or if they must not be forced or removed. It must run in that loop.
func (r *commandRun) checkLimits(l *policyLoop, targets []commandTarget) error {
	if r.Do == request.DoForce {
		return checkForce(targets)
	}
	if r.Do == request.DoClose {
		return r.checkClosable(targets)
	}
	if r.Do == request.DoRemove {
		return r.checkRemovable(targets)
	}
	if !r.TakesOut() {
		return nil
	}
	leaving := map[*service]map[netip.AddrPort]bool{}
	for _, t := range targets {
		s := t.service()
		m := r.AdminStateOn(s.allAdminStates(t.Address), time.Now())
		if m.Kind == "" {
			return fmt.Errorf("choose one drain or maintenance that %s still has", t.ServerLabel())
		}
		if err := s.commands.Admit(t.Address, m, l.groupStatus); err != nil {
			return err
		}
		if leaving[s] == nil {
			leaving[s] = map[netip.AddrPort]bool{}
		}
		leaving[s][t.Address] = true
	}

	for s := range l.services.inOrder() {
		if leaving[s] == nil {
			continue
		}
		left := s.capacityWithout(leaving[s])
		if err := s.checkReserve(r.Reserve(s.decl), left); err != nil {
			return err
		}
		if !s.decl.Spec.IsMonitor() {
			r.left[s.key()] = left
		}
	}
	return nil
}

// checkClosable returns an error that matches [model.ErrKeep] if one of the targets must keep servers in rotation. It
// must run in their loop.
func (r *commandRun) checkClosable(targets []commandTarget) error {
	for _, t := range targets {
		s := t.service()
		keep := r.Reserve(s.decl)
		if keep.Amount > 0 && len(s.currentSupply().dependable) > 0 {
			return fmt.Errorf("%w: %s would have no server in rotation, but keep is %v; "+
				"nothing was changed; to close it anyway, add --keep 0", model.ErrKeep, t.ServiceLabel(), keep)
		}
	}
	return nil
}

// checkRemovable returns an error if one of the targets was not added by a command. It must run in their loop.
func (r *commandRun) checkRemovable(targets []commandTarget) error {
	for _, t := range targets {
		s := t.service()
		if err := s.checkRemovable(t.Address); err != nil && !r.isNeedless(s, &t) {
			return err
		}
	}
	return nil
}

// checkForce returns an error if one of the targets of a loop must not be forced. It must run in that loop.
func checkForce(targets []commandTarget) error {
	for _, t := range targets {
		objection := t.service().objectionToForce(t.Address)
		if t.Removed {
			objection = "it has been removed"
		}
		if objection != "" {
			return fmt.Errorf("%s cannot be forced up in %s: %s", t.ServerLabel(), t.ServiceLabel(), objection)
		}
	}
	return nil
}

// applyAll carries out the command for the targets of one loop. It must run in that loop.
func (r *commandRun) applyAll(targets []commandTarget) error {
	for _, t := range targets {
		if err := r.apply(&t); err != nil {
			return err
		}
		r.applied = append(r.applied, t)
	}
	return nil
}

// apply carries out the command for one target, and notes in it what the operator is told. It must run in its loop.
func (r *commandRun) apply(t *commandTarget) error {
	s := t.service()
	if r.isNeedless(s, t) {
		return nil
	}
	switch r.Do {
	case request.DoDrain, request.DoMaintenance, request.DoResume:
		r.changeAdminStates(s, t)
	case request.DoWeight:
		r.setWeight(s, t)
	case request.DoForce:
		r.force(s, t)
	case request.DoAdd:
		return r.add(s, t)
	case request.DoRemove:
		r.remove(s, t)
	case request.DoClose:
		r.close(s, t)
	case request.DoReopen:
		r.reopen(s, t)
	default:
		return fmt.Errorf("the command %q is not implemented for a server; please report this bug", r.Do)
	}
	return nil
}

// isNeedless reports whether a server needs no change, because it is gone or a repeated resume has nothing to end.
func (r *commandRun) isNeedless(s *service, t *commandTarget) bool {
	if r.IsForWholeService() || r.Do == request.DoAdd {
		return false
	}
	// If the server was removed since the targets were chosen, the removal would have ended the command anyway.
	mayBeAbsent := slices.Contains(s.commands.SettableWhileAbsent(t.Address), r.Sets())
	isGone := s.roster.Find(t.Address) == nil && !mayBeAbsent
	all := s.allAdminStates(t.Address)
	isResumedAlready := r.Repeat && len(r.Resumed(all)) == len(all) && !r.EndsForce(t.Target)
	return isGone || isResumedAlready
}

func (r *commandRun) changeAdminStates(s *service, t *commandTarget) {
	before := s.allAdminStates(t.Address)
	if r.TakesOut() {
		r.takeOut(s, t, r.AdminStateOn(before, time.Now()))
	} else {
		r.resume(s, t)
	}
	after := s.allAdminStates(t.Address)

	// Whoever amends a command has chosen that very one.
	if r.Amends == nil {
		t.warnings = r.Author().Displacements(t.Subject, t.ServerLabel(), before, after)
	}
	t.warnings = append(t.warnings, r.AdminStateWarnings(s.server(t.Address), t.Target, before, after)...)
}

func (r *commandRun) takeOut(s *service, t *commandTarget, m model.AdminState) {
	// A change of the server's state gets an entry of its own, so only a repeated or amended command needs one here.
	if t.AdminState.Kind == m.Kind || t.Absent || r.Amends != nil {
		// An amendment may keep the kind, whatever its verb.
		r.record(t, history.Kind(m.Kind))
	}
	t.loop.overrides.setAdminState(s, t.Address, m)
}

func (r *commandRun) resume(s *service, t *commandTarget) {
	// A server that is still forced has no admin states.
	if srv := s.roster.Find(t.Address); srv != nil && srv.HasForce() && r.EndsForce(t.Target) {
		s.endForce(srv, r.Author())
		t.loop.overrides.followForce(s, srv)
		return
	}
	remaining := s.resumedAdminStates(t.Address, r.Resumed)

	// The event history should show the command before the change of state that it causes.
	reason := override.ResumeReason(textfmt.OneLine(r.Why), remaining)
	t.loop.events.events.Add(t.Policy, t.Subject, history.Resume, reason, r.By)
	t.loop.overrides.resume(s, t.Address, remaining, r.Author())
}

func (r *commandRun) setWeight(s *service, t *commandTarget) {
	declared := s.declaredWeight(t.Address)
	old := s.commands.Get(override.Key{Server: t.Address, Setting: override.Weight})
	t.warnings = r.WeightWarnings(t.Target, declared, old)
	t.newWeight = new(r.WeightFor(declared))

	// A valid command has a duration or none, for which this returns zero.
	lasts, _ := schedule.ParseDuration(r.For)
	t.loop.overrides.setWeight(s, t.Address, *t.newWeight, lasts, r.Author())
	r.record(t, history.Weight)
}

func (r *commandRun) force(s *service, t *commandTarget) {
	r.record(t, history.Kind(r.Do))
	t.loop.overrides.putCommand(s, r.Author().Sign(override.Record{Server: t.Address, Override: r.Force(t.Target)}))
	t.warnings = operator.ForceWarnings(s.server(t.Address), t.Target)
}

func (r *commandRun) add(s *service, t *commandTarget) error {
	m := model.DynamicServer{Addr: t.Address, Name: r.Name, Weight: *cmp.Or(r.Weight, new(1))}
	err := t.loop.overrides.addMember(s, m, r.Author())
	if err != nil {
		return err
	}
	r.record(t, history.Kind(r.Do))
	return nil
}

func (r *commandRun) remove(s *service, t *commandTarget) {
	t.loop.overrides.removeMember(s, t.Address, r.Author())
	r.record(t, history.Kind(r.Do))
}

// close closes a whole service with a maintenance of [override.AllServers], which admin_state_closure.go follows.
func (r *commandRun) close(s *service, t *commandTarget) {
	r.record(t, history.Close)
	closure := s.commands.ContinuingClosure(r.Closure(time.Now()))
	t.loop.overrides.putCommand(s, override.OfAdminState(override.AllServers, closure))
}

// reopen also ends the closure of the policy, as a resume ends its drains.
func (r *commandRun) reopen(s *service, t *commandTarget) {
	closures := s.commands.Closures()
	if len(closures) > 0 {
		r.record(t, history.Reopen)
	}
	for _, m := range closures {
		t.loop.overrides.endCommand(s, closureKey(m.Owner), r.Author())
	}
}

// record adds the command to the event history, which has a kind of entry named after each verb.
func (r *commandRun) record(t *commandTarget, kind history.Kind) {
	t.loop.events.events.Add(t.Policy, t.Subject, kind, textfmt.OneLine(r.Why), r.By)
}
