package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/pool/override"
	"luavs/ipvs"
)

// policyAPI implements what the code of a policy can ask of its loop, such as "rs:drain". The policy reaches it through a
// [model.Handle], which documents the methods. Each config has its own control, and once its handle is disconnected,
// every change returns [model.ErrNotInForce].
type policyAPI struct {
	l      *loop
	handle *model.Handle
	// declared has the services as this config declares them.
	declared []model.Service
	// outranked has the servers for which an ignored weight has been logged. Only the loop uses it.
	outranked map[serverKey]bool
}

func (c *policyAPI) AtHand(key ipvs.ServiceKey) *model.ServiceView {
	return c.l.services.cachedView(key)
}

func (c *policyAPI) View(key ipvs.ServiceKey) (*model.ServiceView, error) { return c.l.view(key) }

func (c *policyAPI) Start(ctx context.Context, j model.Job) (cancel func(), err error) {
	err = c.do(ctx, func(l *loop) error {
		if l.config.api != c {
			// The reload would have stopped the job if it had been created a moment earlier.
			cancel = func() {}
			return nil
		}
		started := l.jobs.Start(j)
		stop := func() { l.jobs.Stop(started) }
		cancel = func() { l.send(stop) }
		return nil
	})
	return cancel, err
}

func (c *policyAPI) SetWeight(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, weight int) error {
	return c.command(ctx, key, func(l *loop, s *service) error {
		if err := s.checkHasServer(addr); err != nil {
			return err
		}
		srv := s.server(addr)
		switch {
		case srv.Weight() == weight:
		case c.isWeightEdited(s, addr):
			// An error would skip the rest of the job, which may have more to clean up.
			c.logIgnoredWeight(s, srv, weight)
		default:
			const forGood = 0
			c.recordOverruling(s, srv)
			l.overrides.setWeight(s, addr, weight, forGood, l.overrides.policyAuthor())
		}
		return nil
	})
}

// recordOverruling records that the policy is about to replace a weight, if an operator has set that. The policy's
// other weights are left out of the event history, because it may compute them all the time.
func (c *policyAPI) recordOverruling(s *service, srv *server.Server) {
	set := s.commands.Weight(srv.Addr(), srv.Declared().Destination.Weight)
	if set == nil || set.Owner.Kind() != model.OwnerOperator {
		return
	}
	why := fmt.Sprintf("replaces an operator's weight of %d", set.Weight)
	c.l.events.events.Add(c.l.name, s.subject(srv), history.Weight, why, history.ByPolicy)
}

func (c *policyAPI) Decide(ctx context.Context, key ipvs.ServiceKey) error {
	return c.command(ctx, key, func(l *loop, s *service) error {
		l.changes.add(s, inputChanged)
		return nil
	})
}

func (c *policyAPI) TakeOut(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, m model.AdminState) error {
	return c.TakeOutKeeping(ctx, key, addr, m, model.Reserve{})
}

func (c *policyAPI) TakeOutKeeping(
	ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, m model.AdminState, keep model.Reserve,
) error {
	return c.adminStateCommand(ctx, key, addr, func(l *loop, s *service) error {
		m = c.signed(m)
		if m.Kind == "" {
			l.overrides.resume(s, addr, s.adminStates[addr].With(m), l.overrides.policyAuthor())
			return nil
		}
		return c.setAdminState(s, addr, m, keep, model.RunOf(ctx))
	})
}

// signed returns an admin state of the policy with its owner and its author. Only the loop may call it.
func (c *policyAPI) signed(m model.AdminState) model.AdminState {
	m.Owner = cmp.Or(m.Owner, model.OwnerBy(m.By))
	m.By = cmp.Or(m.By, c.l.overrides.policyAuthor().By)
	return m
}

// setAdminState sets a signed admin state on behalf of a run, which may be nil. Only the loop may call it.
func (c *policyAPI) setAdminState(s *service, addr netip.AddrPort, m model.AdminState, keep model.Reserve, run *model.Run) error {
	if err := s.commands.Admit(addr, m, c.l.groupStatus); err != nil {
		return err
	}
	if keep.Amount > 0 {
		left := s.capacityWithout(map[netip.AddrPort]bool{addr: true})
		if err := s.checkReserve(keep, left); err != nil {
			return err
		}
	}

	c.l.overrides.settleRuns(s)
	m.Job = c.sharedJob(run)
	k := override.Key{Server: addr, Setting: override.AdminStates, Owner: m.Owner}
	before := s.commands.Get(k)
	renewed, isChange := s.adminStates[addr].Renewed(m, time.Now())
	if isChange {
		c.l.overrides.setAdminState(s, addr, renewed)
	}
	s.commands.Attribute(k, before, run)
	return nil
}

// sharedJob returns the [model.AdminState.Job] for the admin states of a run, which may be nil. Only the loop may call
// it.
func (c *policyAPI) sharedJob(run *model.Run) string {
	if run == nil || c.l.group == nil {
		return ""
	}
	return run.OnceJob
}

func (c *policyAPI) Resume(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort) error {
	_, err := c.ResumeAdminStates(ctx, key, addr, model.Resumption{})
	return err
}

func (c *policyAPI) ResumeAdminStates(
	ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, r model.Resumption,
) ([]model.AdminState, error) {
	var remaining model.AdminStateSet
	err := c.adminStateCommand(ctx, key, addr, func(l *loop, s *service) error {
		srv := s.server(addr)
		if r.All && srv.HasForce() {
			s.endForce(srv, l.overrides.policyAuthor())
			l.overrides.followForce(s, srv)
		}

		remaining = s.resumedAdminStates(addr, func(all model.AdminStateSet) model.AdminStateSet { return all.Resumed(r) })
		ended := filter(s.adminStates[addr], func(m model.AdminState) bool { return remaining.Of(m.Owner).Kind == "" })
		if len(ended) == 0 {
			return nil
		}

		reason := cmp.Or(r.Where, "it") + " ended " + override.Describe(ended)
		if r.Why != "" {
			reason += ": " + r.Why
		}
		by := cmp.Or(l.overrides.policyAuthor().By, history.ByPolicy)
		l.events.events.Add(l.name, s.subject(srv), history.Resume, override.ResumeReason(reason, remaining), by)
		foreign := model.AdminStateSet(ended).Without(isOwnedByPolicy)
		if len(foreign) > 0 {
			l.log.Info("the policy has ended another owner's drain or maintenance",
				"service", s.decl.Name, "server", srv.Name(), "ended", override.Describe(foreign), "at", r.Where)
		}
		l.overrides.resume(s, addr, remaining, l.overrides.policyAuthor())
		return nil
	})
	if err != nil {
		return nil, err
	}
	return remaining, nil
}

// isOwnedByPolicy reports whether Lua sets the admin states of an owner, which may have a name.
func isOwnedByPolicy(o model.Owner) bool {
	return o.Kind() == model.OwnerPolicy || o.Kind() == model.OwnerRemedy
}

func (c *policyAPI) Add(ctx context.Context, key ipvs.ServiceKey, m model.DynamicServer) error {
	return c.command(ctx, key, func(l *loop, s *service) error {
		return l.overrides.addMember(s, m, l.overrides.policyAuthor())
	})
}

func (c *policyAPI) Remove(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort) error {
	return c.command(ctx, key, func(l *loop, s *service) error {
		if err := s.checkRemovable(addr); err != nil {
			return err
		}
		l.overrides.removeMember(s, addr, l.overrides.policyAuthor())
		return nil
	})
}

func (c *policyAPI) Record(
	ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, kind history.Kind, reason string,
) error {
	return c.do(ctx, func(l *loop) error {
		var subject history.Subject
		if s := l.services.declared[key]; s != nil {
			subject = s.subject(s.server(addr))
		}
		l.events.events.Add(l.name, subject, kind, reason, "")
		return nil
	})
}

// command runs f in the loop to change a service.
func (c *policyAPI) command(ctx context.Context, key ipvs.ServiceKey, f func(*loop, *service) error) error {
	return c.do(ctx, func(l *loop) error {
		s := l.services.declared[key]
		if s == nil {
			return model.ErrNotInForce
		}
		return f(l, s)
	})
}

// adminStateCommand is [policyAPI.savedCommand] for the admin states of one server.
func (c *policyAPI) adminStateCommand(
	ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, f func(*loop, *service) error,
) error {
	return c.savedCommand(ctx, key, func(l *loop, s *service) error {
		if err := s.checkHasServer(addr); err != nil {
			return err
		}
		return f(l, s)
	})
}

// savedCommand runs f in the loop to change admin states. It also waits until they are on disk, because the caller may go on
// to stop the servers.
func (c *policyAPI) savedCommand(ctx context.Context, key ipvs.ServiceKey, f func(*loop, *service) error) error {
	err := c.command(ctx, key, f)
	if err == nil {
		c.l.shared.sync(ctx)
	}
	return err
}

// do runs f in the loop, unless the handle of this control has been disconnected.
func (c *policyAPI) do(ctx context.Context, f func(*loop) error) error {
	return c.l.doBeforeCycle(ctx, func() error {
		if to := c.handle.To.Load(); to == nil || *to != model.Controller(c) {
			return model.ErrNotInForce
		}
		return f(c.l)
	})
}

// Problems returns the open problems of the director, or nil until a survey has included this policy.
func (c *policyAPI) Problems() *model.ProblemList {
	if list := c.l.shared.problems.List(); list != nil && list.Policies[c.l.name] {
		return list
	}
	return nil
}

// With reload_grace, the code of a replaced config can still set weights. An edit of the file is newer than that code,
// and so outranks it.

// isWeightEdited reports whether the file has given a server another weight, or its first, since this config.
func (c *policyAPI) isWeightEdited(s *service, addr netip.AddrPort) bool {
	if c.l.config.api == c {
		return false
	}
	own := slices.IndexFunc(c.declared, func(d model.Service) bool { return d.Spec.ServiceKey == s.key() })
	return own >= 0 && weightInFile(&c.declared[own], addr) != weightInFile(s.decl, addr)
}

// notInFile is the result of weightInFile for a server that is missing, added or discovered.
const notInFile = -1

func weightInFile(decl *model.Service, addr netip.AddrPort) int {
	for _, srv := range decl.Servers {
		if srv.Destination.Addr == addr {
			return srv.Destination.Weight
		}
	}
	return notInFile
}

// logIgnoredWeight logs once for each server, because a ramp sets many weights.
func (c *policyAPI) logIgnoredWeight(s *service, srv *server.Server, weight int) {
	key := serverKey{s.key(), srv.Addr()}
	if c.outranked[key] {
		return
	}
	c.outranked[key] = true
	c.l.log.Warn("ignoring a weight from an old version of the policy", "service", s.decl.Name, "server", srv.Name(),
		"weight", weight, "declared", srv.Declared().Destination.Weight)
}

func (c *policyAPI) Close(ctx context.Context, key ipvs.ServiceKey, m model.AdminState) error {
	return c.savedCommand(ctx, key, func(l *loop, s *service) error {
		if key.IsMonitor() {
			return errors.New("a monitor has no clients, so it cannot be closed")
		}
		m.Kind, m.Owner, m.By = model.AdminMaintenance, model.OwnerPolicyClosure, l.overrides.policyAuthor().By
		l.overrides.settleRuns(s)
		k := closureKey(m.Owner)
		earlier := s.commands.Get(k)
		now, before := time.Now(), s.commands.Closures()
		own := before.Of(m.Owner)
		// A job may repeat its call at every run, which must not fill the event history.
		if own.Kind == "" {
			l.events.events.Add(l.name, s.subject(nil), history.Close, m.Why, cmp.Or(m.By, history.ByPolicy))
		}
		// Nor must it postpone the deadline or the page, which both count from Since.
		m.Since = cmp.Or(own.Since, now)
		if losesItsEnd := m.Expires.IsZero() && !own.Expires.IsZero(); losesItsEnd {
			m.Since = now
		}
		renewed, isChange := before.Renewed(m, now)
		if isChange {
			l.overrides.putCommand(s, override.OfAdminState(override.AllServers, s.commands.ContinuingClosure(renewed)))
		}
		s.commands.Attribute(k, earlier, responsibleForClosure(m, model.RunOf(ctx)))
		return nil
	})
}

// responsibleForClosure returns the caller if a warning is due should it not finish, and otherwise nil. A closure with
// a duration ends by itself. That of a remedy or a roll belongs to no run, because their interruption ends their admin
// states, and would reopen a site in the middle of its repair.
func responsibleForClosure(m model.AdminState, caller *model.Run) *model.Run {
	if caller == nil || caller.Kind != model.RunPlain || !m.Expires.IsZero() {
		return nil
	}
	return caller
}

func (c *policyAPI) Reopen(ctx context.Context, key ipvs.ServiceKey) (*model.Closure, error) {
	var remaining *model.Closure
	err := c.savedCommand(ctx, key, func(l *loop, s *service) error {
		own, author := closureKey(model.OwnerPolicyClosure), l.overrides.policyAuthor()
		if s.commands.Get(own) != nil {
			l.events.events.Add(l.name, s.subject(nil), history.Reopen, "", cmp.Or(author.By, history.ByPolicy))
			l.overrides.endCommand(s, own, author)
		}
		remaining = s.describeClosure(time.Now())
		return nil
	})
	if err != nil {
		return nil, err
	}
	return remaining, nil
}

// BeginRun leases the machines of a roll job, on behalf of package rollout.
func (c *policyAPI) BeginRun(ctx context.Context, key ipvs.ServiceKey, run override.Run) error {
	return c.command(ctx, key, func(l *loop, s *service) error { return s.commands.BeginRun(run, l.groupStatus()) })
}

// Lease changes the lease of a roll job that has begun. It also works for a replaced policy, so that a roll can give
// back its lease when a reload has cancelled it.
func (c *policyAPI) Lease(ctx context.Context, key ipvs.ServiceKey, do override.LeaseVerb, owner model.Owner) error {
	return c.l.doBeforeCycle(ctx, func() error {
		s := c.l.services.declared[key]
		if s == nil {
			return model.ErrNotInForce
		}
		// A lease lasts as long as its drains, so those of a run that has just ended are settled first.
		c.l.overrides.settleRuns(s)
		return s.commands.Lease(do, owner, c.l.groupStatus())
	})
}
