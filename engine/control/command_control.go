package control

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/pool/override"
	"luavs/ipvs"
)

// control implements what the code of a policy can ask of its loop, such as "rs:drain". The policy reaches it through a
// [model.Handle], which documents the methods. Each config has its own control, and once its handle is disconnected,
// every change returns [model.ErrNotInForce].
type control struct {
	l      *loop
	handle *model.Handle
	// declared has the services as this config declares them.
	declared []model.Service
	// outranked has the servers for which an ignored weight has been logged. Only the loop uses it.
	outranked map[serverKey]bool
}

func (c *control) AtHand(key ipvs.ServiceKey) *model.ServiceView { return c.l.cachedView(key) }

func (c *control) View(key ipvs.ServiceKey) (*model.ServiceView, error) { return c.l.view(key) }

func (c *control) Start(ctx context.Context, j model.Job) (cancel func(), err error) {
	err = c.do(ctx, func(l *loop) error {
		if l.config.control != c {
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

func (c *control) SetWeight(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, weight int) error {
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
			c.journalOverruling(s, srv)
			l.setWeight(s, addr, weight, forGood, l.policyAuthor())
		}
		return nil
	})
}

// journalOverruling records that the policy is about to replace a weight, if an operator has set that. The policy's
// other weights are left out of the event history, because it may compute them all the time.
func (c *control) journalOverruling(s *service, srv *server.Server) {
	set := s.commands.Weight(srv.Addr(), srv.Declared().Destination.Weight)
	if set == nil || set.Owner.Kind() != model.OwnerOperator {
		return
	}
	why := fmt.Sprintf("replaces an operator's weight of %d", set.Weight)
	c.l.events.journal.Add(c.l.name, s.subject(srv), history.Weight, why, history.ByPolicy)
}

func (c *control) Decide(ctx context.Context, key ipvs.ServiceKey) error {
	return c.command(ctx, key, func(l *loop, s *service) error {
		l.changes.add(s, inputChanged)
		return nil
	})
}

func (c *control) Mark(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, m model.Mark) error {
	return c.MarkKeeping(ctx, key, addr, m, model.Reserve{})
}

func (c *control) MarkKeeping(
	ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, m model.Mark, keep model.Reserve,
) error {
	return c.markCommand(ctx, key, addr, func(l *loop, s *service) error {
		m = c.signed(m)
		if m.Kind == "" {
			l.resume(s, addr, s.marks[addr].With(m), l.policyAuthor())
			return nil
		}
		return c.setMark(s, addr, m, keep, model.RunOf(ctx))
	})
}

// signed returns a mark of the policy with its owner and its author. Only the loop may call it.
func (c *control) signed(m model.Mark) model.Mark {
	m.Owner = cmp.Or(m.Owner, model.OwnerBy(m.By))
	m.By = cmp.Or(m.By, c.l.policyAuthor().By)
	return m
}

// setMark sets a signed mark on behalf of a run, which may be nil. Only the loop may call it.
func (c *control) setMark(s *service, addr netip.AddrPort, m model.Mark, keep model.Reserve, run *model.Run) error {
	if err := s.commands.Admit(addr, m, c.l.groupStatus); err != nil {
		return err
	}
	if keep.Amount > 0 {
		left := s.capacityWithout(map[netip.AddrPort]bool{addr: true})
		if err := s.checkReserve(keep, left); err != nil {
			return err
		}
	}

	c.l.settleRuns(s)
	m.Job = c.sharedJob(run)
	k := override.Key{Server: addr, Setting: override.Marks, Owner: m.Owner}
	before := s.commands.Get(k)
	renewed, isChange := s.marks[addr].Renewed(m, time.Now())
	if isChange {
		c.l.mark(s, addr, renewed)
	}
	s.commands.Attribute(k, before, run)
	return nil
}

// sharedJob returns the [model.Mark.Job] for the marks of a run, which may be nil. Only the loop may call it.
func (c *control) sharedJob(run *model.Run) string {
	if run == nil || c.l.group == nil {
		return ""
	}
	return run.OnceJob
}

// policyAuthor returns the policy as the author of a command. Where commands are shared, it is called "the policy on
// NAME", and otherwise it has no name.
func (l *loop) policyAuthor() override.Author {
	author := override.Author{Owner: model.OwnerPolicy}
	if l.group != nil {
		author.By = history.ByPolicyOn + l.group.Name
	}
	return author
}

func (c *control) Resume(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort) error {
	_, err := c.ResumeMarks(ctx, key, addr, model.Resumption{})
	return err
}

func (c *control) ResumeMarks(
	ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, r model.Resumption,
) ([]model.Mark, error) {
	var remaining model.MarkSet
	err := c.markCommand(ctx, key, addr, func(l *loop, s *service) error {
		srv := s.server(addr)
		if r.All && srv.HasForce() {
			l.endForce(s, srv, l.policyAuthor())
			l.followForce(s, srv)
		}

		remaining = s.resumedMarks(addr, func(all model.MarkSet) model.MarkSet { return all.Resumed(r) })
		ended := filter(s.marks[addr], func(m model.Mark) bool { return remaining.Of(m.Owner).Kind == "" })
		if len(ended) == 0 {
			return nil
		}

		reason := cmp.Or(r.Where, "it") + " ended " + override.Describe(ended)
		if r.Why != "" {
			reason += ": " + r.Why
		}
		by := cmp.Or(l.policyAuthor().By, history.ByPolicy)
		l.events.journal.Add(l.name, s.subject(srv), history.Resume, override.ResumeReason(reason, remaining), by)
		foreign := model.MarkSet(ended).Without(isOwnedByPolicy)
		if len(foreign) > 0 {
			l.log.Info("the policy has ended another owner's drain or maintenance",
				"service", s.decl.Name, "server", srv.Name(), "ended", override.Describe(foreign), "at", r.Where)
		}
		l.resume(s, addr, remaining, l.policyAuthor())
		return nil
	})
	if err != nil {
		return nil, err
	}
	return remaining, nil
}

// isOwnedByPolicy reports whether Lua sets the marks of an owner, which may have a name.
func isOwnedByPolicy(o model.Owner) bool {
	return o.Kind() == model.OwnerPolicy || o.Kind() == model.OwnerRemedy
}

func (c *control) Add(ctx context.Context, key ipvs.ServiceKey, m model.Member) error {
	return c.command(ctx, key, func(l *loop, s *service) error {
		return l.addMember(s, m, l.policyAuthor())
	})
}

func (c *control) Remove(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort) error {
	return c.command(ctx, key, func(l *loop, s *service) error {
		return l.removeMember(s, addr, l.policyAuthor())
	})
}

func (c *control) Record(
	ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, kind history.Kind, reason string,
) error {
	return c.do(ctx, func(l *loop) error {
		var subject history.Subject
		if s := l.services.declared[key]; s != nil {
			subject = s.subject(s.server(addr))
		}
		l.events.journal.Add(l.name, subject, kind, reason, "")
		return nil
	})
}

// command runs f in the loop to change a service.
func (c *control) command(ctx context.Context, key ipvs.ServiceKey, f func(*loop, *service) error) error {
	return c.do(ctx, func(l *loop) error {
		s := l.services.declared[key]
		if s == nil {
			return model.ErrNotInForce
		}
		return f(l, s)
	})
}

// markCommand is [control.savedCommand] for the marks of one server.
func (c *control) markCommand(
	ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, f func(*loop, *service) error,
) error {
	return c.savedCommand(ctx, key, func(l *loop, s *service) error {
		if err := s.checkHasServer(addr); err != nil {
			return err
		}
		return f(l, s)
	})
}

// savedCommand runs f in the loop to change marks. It also waits until they are on disk, because the caller may go on
// to stop the servers.
func (c *control) savedCommand(ctx context.Context, key ipvs.ServiceKey, f func(*loop, *service) error) error {
	err := c.command(ctx, key, f)
	if err == nil {
		c.l.registry.sync(ctx)
	}
	return err
}

// do runs f in the loop, unless the handle of this control has been disconnected.
func (c *control) do(ctx context.Context, f func(*loop) error) error {
	return c.l.doBeforeCycle(ctx, func() error {
		if to := c.handle.To.Load(); to == nil || *to != model.Controller(c) {
			return model.ErrNotInForce
		}
		return f(c.l)
	})
}

// Problems returns the open problems of the director, or nil until a survey has included this policy.
func (c *control) Problems() *model.ProblemList {
	if list := c.l.registry.problems.List(); list != nil && list.Policies[c.l.name] {
		return list
	}
	return nil
}
