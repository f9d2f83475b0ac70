package control

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/internal/clock/schedule"
	"luavs/internal/textfmt"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// A command is a [request.Command] with the methods that find its targets and carry it out.
type command struct{ request.Command }

// adminState returns the drain or maintenance that a valid command requests.
func (c command) adminState(now time.Time) model.AdminState {
	m := model.AdminState{
		Kind: model.AdminKind(c.Do), Owner: c.owner(), Why: textfmt.OneLine(c.Why), By: c.By, Sessions: c.Sessions,
	}
	if d, err := schedule.ParseDuration(c.Deadline); err == nil {
		m.Until = now.Add(d)
	}
	if d, err := schedule.ParseDuration(c.For); err == nil {
		m.Expires = now.Add(d)
	}
	if d, err := schedule.ParseDuration(c.Grace); err == nil {
		m.Grace = d
	}
	return m
}

// adminStateOn returns the drain or maintenance that a valid command gives a server that has some already. An amendment
// returns one without a kind unless there is exactly one to amend.
func (c command) adminStateOn(all model.AdminStateSet, now time.Time) model.AdminState {
	asked := c.adminState(now)
	if c.Amends == nil {
		return asked
	}
	chosen := all.Without(func(o model.Owner) bool {
		return o.Kind() != model.OwnerOperator || !slices.Contains(c.Amends.Owners, o)
	})
	if len(chosen) != 1 {
		return model.AdminState{}
	}
	m := chosen[0]
	m.Until = asked.Until
	if c.Amends.Kind {
		m.Kind, m.By = asked.Kind, asked.By
	}
	if c.Amends.Why {
		m.Why, m.By = asked.Why, asked.By
	}
	if c.Amends.For {
		m.Expires = asked.Expires
	}
	return m
}

const wholePercent = 100

// weight returns the weight that a valid command of that verb gives a server.
func (c command) weight(declared int) int {
	switch {
	case c.Reset:
		return declared
	case c.Percent != nil:
		return int(min(check.RoundWeight(float64(declared)**c.Percent/wholePercent), math.MaxInt32))
	}
	return *c.Weight
}

// owner returns the owner of the admin state that the command sets or ends.
func (c command) owner() model.Owner {
	if c.Owner == "" {
		return model.OwnerOperator
	}
	return model.OwnerOperator.Named(c.Owner)
}

func (c command) author() override.Author {
	return override.Author{Owner: c.owner(), By: c.By, Why: textfmt.OneLine(c.Why)}
}

// endsOwnOnly reports whether a resume ends only the admin state of its own owner, and leaves all others in place.
func (c command) endsOwnOnly() bool { return c.Owner != "" || c.OwnOnly }

// resumed returns the admin states that remain on a server after the command has resumed it.
func (c command) resumed(all model.AdminStateSet) model.AdminStateSet {
	if c.endsOwnOnly() {
		// An admin state without a kind removes the admin state of its owner.
		return all.With(model.AdminState{Owner: c.owner()})
	}
	return all.ResumedByOperator()
}

// Command carries out an operator's command, in all services that have the server unless the command names one, and
// returns the servers that it has changed. An error that matches [model.ErrKeep] means that nothing has changed.
//
// If the engine saves its state, Command waits up to a second for the change to reach the disk. A slow or failing disk
// is no error here, because the command is in effect anyway; the [model.Saver] reports such failures.
func (e *Engine) Command(ctx context.Context, asked request.Command) (changed []request.Result, err error) {
	c := command{asked}
	if c.isLease() {
		return nil, e.do(ctx, func(loops loopSet) error { return c.lease(ctx, loops) })
	}
	if err := c.Validate(); err != nil {
		return nil, fmt.Errorf("%s: %w", cmp.Or(textfmt.OneLine(c.Do), "order"), err)
	}
	c.By = e.signature(c.By)
	err = e.do(ctx, func(loops loopSet) error {
		targets, err := c.targets(ctx, loops)
		if err != nil {
			return fmt.Errorf("%s: %w", c.Do, err)
		}
		run := commandRun{command: c, left: map[ipvs.ServiceKey]capacity{}, warnings: map[serverKey][]string{}}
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
func (e *Engine) signature(operator string) string {
	if g := e.group.Load(); g != nil {
		return cmp.Or(operator, "an operator") + " on " + g.Name
	}
	return operator
}

// current describes the target's present state to the operator who has changed a setting.
func (t commandTarget) current() request.Result {
	result := request.Result{
		Service: t.Service, Server: t.Addr, Name: t.Server, Weight: t.newWeight, Removed: t.removed,
	}
	if t.key.service.IsMonitor() {
		result.Monitor = t.Name
	}
	var view *model.ServiceView
	var hint string
	var isInTable bool
	// The command has been carried out, so its result is read even if the caller has given up. With this context, read
	// cannot fail; if the loop has stopped, view stays nil.
	t.loop.read(context.Background(), func() {
		if s := t.loop.services.declared[t.key.service]; s != nil {
			view = s.currentView()
			hint = s.hintForAdminState(s.adminStateOf(t.key.addr), view)
			isInTable = plan.DestinationAt(s.entry.Actual, t.key.addr) != nil
		}
	})
	if view == nil {
		return result
	}

	if srv := view.Server(t.key.addr); srv != nil {
		result.State = srv.State
		result.Reason = srv.Reason
		result.Active = srv.Active
		result.Until = srv.AdminState.Until
	} else if t.removed {
		result.Reason = "it has been removed from the virtual server"
	} else if t.absent {
		result.Reason = "its source does not list it at present"
	}
	if t.activeBefore != nil {
		if isInTable {
			result.Active = *t.activeBefore
		} else {
			result.CutOff = *t.activeBefore
		}
	}

	compareAddr := func(d model.Drain, addr netip.AddrPort) int { return d.Destination.Addr.Compare(addr) }
	at, isDraining := slices.BinarySearchFunc(view.Draining, t.key.addr, compareAddr)
	if isDraining {
		result.Until = view.Draining[at].Until
		result.Sessions = view.Draining[at].Sessions
	}
	if result.State.IsTakenOut() {
		result.Hint = hint
	}
	return result
}
