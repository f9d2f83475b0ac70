package engine

import (
	"cmp"
	"context"
	"net/netip"
	"time"

	"luavs/engine/internal/marks"
	"luavs/engine/internal/replica"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/ipvs"
)

// control is how the code of one config reaches its loop. Once the config is replaced, each call
// returns [model.ErrNotInForce].
type control struct {
	l *loop
}

func (c *control) AtHand(key ipvs.ServiceKey) *model.ServiceView { return c.l.cachedView(key) }

func (c *control) View(key ipvs.ServiceKey) (*model.ServiceView, error) {
	if v := c.l.view(context.Background(), key); v != nil {
		return v, nil
	}
	return nil, model.ErrNotInForce
}

func (c *control) Start(ctx context.Context, j model.Job) (cancel func(), err error) {
	err = c.do(ctx, func(l *loop) error {
		started := l.jobs.Start(j)
		cancel = func() { l.send(func() { l.jobs.Stop(started) }) }
		return nil
	})
	return cancel, err
}

func (c *control) SetWeight(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, weight int) error {
	return c.command(ctx, serverKey{key, addr}, replica.Weight, func(l *loop) error { return l.setWeight(key, addr, weight) })
}

func (c *control) Decide(ctx context.Context, key ipvs.ServiceKey) error {
	return c.do(ctx, func(l *loop) error {
		s := l.services.declared[key]
		if s == nil {
			return model.ErrNotInForce
		}
		l.changes.add(s, inputChanged)
		return nil
	})
}

func (c *control) Mark(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, m model.Mark) error {
	return c.MarkKeeping(ctx, key, addr, m, model.Reserve{})
}

func (c *control) MarkKeeping(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, m model.Mark, keep model.Reserve) error {
	return c.command(ctx, serverKey{key, addr}, replica.Marks, func(l *loop) error {
		if s := l.services.declared[key]; keep.Amount > 0 {
			left := s.capacityWithout(map[netip.AddrPort]bool{addr: true})
			if err := s.checkReserve(keep, left); err != nil {
				return err
			}
		}
		m.Owner = cmp.Or(m.Owner, model.OwnerBy(m.By))
		if m.By == "" && l.group != nil {
			m.By = model.ByPolicyOn + l.group.Name
		}
		renewed, isChange := l.services.declared[key].marks[addr].Renewed(m, time.Now())
		if !isChange && m.Kind != "" {
			return nil
		}
		return l.mark(serverKey{key, addr}, renewed)
	})
}

func (c *control) Resume(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort) error {
	_, err := c.ResumeMarks(ctx, key, addr, model.Resumption{})
	return err
}

func (c *control) ResumeMarks(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, r model.Resumption) (remaining []model.Mark, err error) {
	err = c.command(ctx, serverKey{key, addr}, replica.Marks, func(l *loop) error {
		s, err := l.findServer(serverKey{key, addr})
		if err != nil {
			return err
		}
		after := s.resumedMarks(addr, func(all marks.Set) marks.Set { return all.Resumed(r) })
		remaining = after
		reason := describeResume(s.marks[addr], after, r.Where)
		if reason == "" {
			return nil
		}
		by := journal.ByPolicy
		if l.group != nil {
			by = model.ByPolicyOn + l.group.Name
		}
		l.events.journal.Add(l.name, s.subject(s.server(addr)), journal.Resume, reason, by)
		l.markServer(s, s.server(addr), after)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return remaining, nil
}

// describeResume says for the event history which marks a line of a policy has ended. It returns "" for none.
func describeResume(before, after marks.Set, where string) string {
	var ended []string
	for _, m := range before {
		if after.Of(m.Owner).Kind == "" {
			ended = append(ended, describeMark(m))
		}
	}
	if len(ended) == 0 {
		return ""
	}
	return cmp.Or(where, "it") + " ended " + commaSeparated(ended)
}

func (c *control) Add(ctx context.Context, key ipvs.ServiceKey, m model.Member) error {
	return c.command(ctx, serverKey{key, m.Addr}, replica.Membership, func(l *loop) error { return l.addMember(key, m) })
}

func (c *control) Remove(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort) error {
	return c.command(ctx, serverKey{key, addr}, replica.Membership, func(l *loop) error { return l.removeMember(key, addr) })
}

func (c *control) Record(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, kind journal.Kind, reason string) error {
	return c.do(ctx, func(l *loop) error {
		var subject journal.Subject
		if s := l.services.declared[key]; s != nil {
			subject = s.subject(s.server(addr))
		}
		l.events.journal.Add(l.name, subject, kind, reason, "")
		return nil
	})
}

// command is do for changes that hold on all directors. It returns once a mark is on disk.
func (c *control) command(ctx context.Context, key serverKey, setting replica.Setting, f func(*loop) error) error {
	err := c.do(ctx, func(l *loop) error {
		s := l.services.declared[key.service]
		if s == nil {
			return model.ErrNotInForce
		}
		before := s.marks[key.addr]
		if err := f(l); err != nil {
			return err
		}
		l.replicaOf(s).Publish(key.addr, setting, before, "", "")
		return nil
	})
	if err == nil && setting == replica.Marks {
		c.l.registry.sync(ctx)
	}
	return err
}

func (c *control) do(ctx context.Context, f func(*loop) error) error {
	return c.l.do(ctx, func() error {
		if c.l.config.control != c {
			return model.ErrNotInForce
		}
		return f(c.l)
	})
}
