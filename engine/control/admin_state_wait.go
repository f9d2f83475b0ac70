package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/ha/cluster"
	"luavs/engine/jobs/joblog"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/pool/override"
	"luavs/internal/textfmt"
	"luavs/ipvs"
)

// A policy that drains a server in order to work on it must not begin while the server has clients, because of somebody
// else's drain, or with too few servers left. A waiting drain tests all of that until the server is out.
//
// While it waits, a run of the kind [model.RunWait] is responsible for the admin state. No work has begun, so whatever
// ends that run early may return the server; see admin_state_unfinished.go. A wait that succeeds passes the admin
// state on to its caller.

const (
	// drainWaitInterval is how often a waiting drain looks at its server.
	drainWaitInterval = time.Second

	// firstResultsTime is how long a waiting drain lets the other servers take for their first results.
	firstResultsTime = time.Minute
)

// errLastServer names the way to drain a lone server, because a caller need not know that its keep has a default.
var errLastServer = errors.New("that would leave no server in rotation; to allow it, pass keep = 0")

// A drainWait is one call of [model.Handle.TakeOutAndWait]. It runs in the goroutine of the caller.
type drainWait struct {
	model.DrainWait
	control *policyAPI
	service ipvs.ServiceKey
	server  netip.AddrPort
	began   time.Time
	group   *cluster.Group // nil without share

	// adminState is the requested one at first, and then the one that the server has got. Its Since identifies it, because a
	// repeated command keeps that, whereas a drain after a resume does not.
	adminState model.AdminState

	// needed is how many other servers must be in rotation, and hadClients is true if this one was at the call.
	needed     int
	hadClients bool
}

func (c *policyAPI) TakeOutAndWait(
	ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, m model.AdminState, conditions model.DrainWait,
) error {
	w := drainWait{DrainWait: conditions, control: c, service: key, server: addr, began: time.Now(), adminState: m}
	run := model.NewRun("a waiting drain", model.RunWait, model.RunOf(ctx))

	err := w.begin(ctx, run)
	if err == nil {
		err = w.await(ctx)
	}
	if err != nil {
		run.End(model.RunEnd{Failure: err.Error()})
		// This only returns the server before the caller continues. The loop would do so anyway.
		_ = c.command(ctx, key, func(l *loop, s *service) error {
			l.overrides.settleRuns(s)
			return nil
		})
		return err
	}

	run.End(model.RunEnd{})
	if err := w.passOn(ctx, m); err != nil {
		return err
	}
	// A slow disk leaves time for a resume, and the requested duration may be over.
	w.adminState.Expires = m.Expires
	_, _, err = w.findTakenOut()
	return err
}

// begin sets the admin state, unless a condition is already broken. The run becomes responsible only for a new admin
// state, because an existing one may keep out a server that failed work has left half changed. Such an admin state also
// keeps its end and its reason until the wait has succeeded.
func (w *drainWait) begin(ctx context.Context, run *model.Run) error {
	view, srv, err := w.awaitSuspects(ctx)
	if err != nil {
		return err
	}
	if err := cmp.Or(w.Permit(), w.checkOperators(srv)); err != nil {
		return err
	}
	w.hadClients = view.Assess(w.server).Serving

	// The loop may still run this function after ctx has ended, so it writes nothing that is read after an error.
	var granted model.AdminState
	var group *cluster.Group
	err = w.control.adminStateCommand(ctx, w.service, w.server, func(l *loop, s *service) error {
		l.overrides.settleRuns(s)
		requested := w.control.signed(w.adminState)
		k := override.Key{Server: w.server, Setting: override.AdminStates, Owner: requested.Owner}
		holder := s.commands.OtherHolder(k, run.Parent, requested.By)
		if holder != "" && !joblog.MayInherit(l.group, run.OnceJob, s.commands.Get(k)) {
			return fmt.Errorf("%s keeps it out; resume it if that work is over, or give each drain its own owner", holder)
		}
		responsible := run
		if s.commands.Get(k) != nil {
			existing := s.allAdminStates(w.server).Of(requested.Owner)
			requested.Expires, requested.Why = existing.Expires, existing.Why
			responsible = run.Parent
		}
		err := w.control.setAdminState(s, w.server, requested, w.Keep, responsible)
		granted, group = s.adminStates[w.server].Of(requested.Owner), l.group
		return err
	})
	if others := w.countOthers(view); errors.Is(err, model.ErrKeep) && others < w.needed {
		return w.shortage(view, others)
	}
	if err != nil {
		return err
	}
	w.adminState, w.group = granted, group
	return nil
}

// neededIn returns how many other servers must be in rotation during the wait. A server that is down needs none, so that
// it can be repaired. A standby needs no more than are in rotation beside it, because its drain takes no capacity.
func (w *drainWait) neededIn(view *model.ServiceView, srv *model.ServerView) int {
	needed := w.Keep.Of(len(view.Servers))
	isDown := srv.Health == model.StateDown && srv.WhyDown != model.NotYetUp && srv.Force == nil
	switch {
	case isDown:
		return 0
	case view.Assess(w.server).Standby:
		return min(needed, w.countOthers(view))
	}
	return needed
}

func (w *drainWait) await(ctx context.Context) error {
	ticker := time.NewTicker(drainWaitInterval)
	defer ticker.Stop()
	for {
		hasDrained, err := w.look()
		if hasDrained || err != nil {
			return err
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// look reports whether the work may begin, or returns why it never may.
func (w *drainWait) look() (hasDrained bool, err error) {
	view, srv, err := w.findTakenOut()
	if err != nil {
		return false, err
	}
	if err := cmp.Or(w.Permit(), w.checkOperators(srv)); err != nil {
		return false, err
	}

	others := w.countOthers(view)
	switch {
	case others >= w.needed:
		// A server that has begun to fail its checks is about to recover or to go down, so that decides later.
		isKeepCertain := others-w.countFalling(view) >= w.needed
		isReadyHere := isKeepCertain && !srv.AdminState.Out.IsZero()
		return isReadyHere && !w.group.DrainsElsewhere(w.service.String(), w.server.String()), nil
	case w.mayGainServers(view), w.dependsOnSuspects(view):
		return false, nil
	}
	return false, w.shortage(view, others)
}

// find returns the present state of the server.
func (w *drainWait) find() (*model.ServiceView, *model.ServerView, error) {
	view, err := w.control.View(w.service)
	if err != nil {
		return nil, nil, errors.New("its virtual server has been removed")
	}
	srv := view.Server(w.server)
	if srv == nil {
		return nil, nil, errors.New("it has been removed" + w.describeLast(history.Remove))
	}
	return view, srv, nil
}

// findTakenOut is find, but also fails if the server has lost the admin state of this wait.
func (w *drainWait) findTakenOut() (*model.ServiceView, *model.ServerView, error) {
	view, srv, err := w.find()
	if err != nil {
		return nil, nil, err
	}
	hasExpired := !w.adminState.Expires.IsZero() && !w.adminState.Expires.After(time.Now())
	switch {
	case slices.ContainsFunc(adminStatesInView(srv), w.isOwn):
		return view, srv, nil
	case hasExpired:
		return nil, nil, errors.New("its duration ran out first; set a deadline that is shorter than the duration")
	}
	return nil, nil, errors.New("it has been resumed" + w.describeLast(history.Resume))
}

func adminStatesInView(srv *model.ServerView) []model.AdminState {
	return append([]model.AdminState{srv.AdminState}, srv.OtherAdminStates...)
}

// describeLast says who has last given a kind of command for the server during the wait, and why, as in " by alice (still
// needed)". It is empty if the event history has no such command.
func (w *drainWait) describeLast(kind history.Kind) (text string) {
	query := history.Query{Service: w.service.String(), Server: w.server.String(), Since: w.began}
	for _, e := range slices.Backward(w.control.l.events.events.Find(query).Entries) {
		if e.Kind != kind {
			continue
		}
		if e.By != "" {
			text += " by " + e.By
		}
		if e.Reason != "" {
			text += " (" + e.Reason + ")"
		}
		break
	}
	return text
}

// checkOperators returns an error if an operator keeps the server out, and so may be working on it.
func (w *drainWait) checkOperators(srv *model.ServerView) error {
	ofOperators := filter(adminStatesInView(srv), func(m model.AdminState) bool { return m.Owner.Kind() == model.OwnerOperator })
	if w.IgnoresOperators || len(ofOperators) == 0 {
		return nil
	}
	return errors.New("an operator keeps it out with " + override.Describe(ofOperators))
}

// countOthers counts the other servers that are in rotation and work. Those that only fail_open keeps do not count.
func (w *drainWait) countOthers(view *model.ServiceView) (count int) {
	for _, srv := range view.Servers {
		addr := srv.Destination.Addr
		if addr != w.server && view.Assess(addr).Dependable {
			count++
		}
	}
	return count
}

// countFalling counts those of the other servers in rotation that have failed their last check, but are not down yet.
func (w *drainWait) countFalling(view *model.ServiceView) (count int) {
	isFalling := func(c model.CheckView) bool {
		return c.State == model.StateUp && c.Streak > 0 && c.Last.Outcome == check.Fail
	}
	for _, srv := range view.Servers {
		addr := srv.Destination.Addr
		if addr != w.server && slices.ContainsFunc(srv.Checks, isFalling) && view.Assess(addr).Dependable {
			count++
		}
	}
	return count
}

// dependsOnSuspects reports whether too few servers are in rotation only because some have recently become suspect.
func (w *drainWait) dependsOnSuspects(view *model.ServiceView) bool {
	suspects := filter(view.RecentSuspects(), func(addr netip.AddrPort) bool { return addr != w.server })
	lacking := w.needed - w.countOthers(view)
	return lacking > 0 && lacking <= len(suspects)
}

// awaitSuspects is find, but waits while the drain would be refused only because of suspects. It sets needed.
func (w *drainWait) awaitSuspects(ctx context.Context) (*model.ServiceView, *model.ServerView, error) {
	for {
		view, srv, err := w.find()
		if err != nil {
			return nil, nil, err
		}
		w.needed = w.neededIn(view, srv)
		if !w.dependsOnSuspects(view) {
			return view, srv, nil
		}
		select {
		case <-time.After(drainWaitInterval):
		case <-ctx.Done():
			return nil, nil, context.Cause(ctx)
		}
	}
}

// mayGainServers reports whether it is too early to call the servers in rotation too few. The policy function may be
// about to select a backup. If the drain costs no clients, as just after a start, the others also get time for their
// first results.
func (w *drainWait) mayGainServers(view *model.ServiceView) bool {
	awaitsResults := !w.hadClients && time.Since(w.began) < firstResultsTime
	return slices.ContainsFunc(view.Servers, func(srv *model.ServerView) bool {
		a := view.Assess(srv.Destination.Addr)
		isAwaited := awaitsResults && a.Starting
		return a.Undecided || isAwaited
	})
}

// shortage returns the error for a virtual server that has too few other servers in rotation, and names those that it
// lacks.
func (w *drainWait) shortage(view *model.ServiceView, others int) error {
	var missing []string
	for _, srv := range view.Servers {
		addr := srv.Destination.Addr
		a := view.Assess(addr)
		if addr != w.server && !a.Dependable && !a.Standby {
			missing = append(missing, describeMissing(srv))
		}
	}
	if len(missing) == 0 && w.needed == 1 {
		return errLastServer
	}
	const maxNamed = 3
	return fmt.Errorf("only %d of the other servers are in rotation, but keep is %d: %s",
		others, w.needed, cmp.Or(textfmt.ShortList(missing, maxNamed, ", "), "there are no more"))
}

func describeMissing(srv *model.ServerView) string {
	if srv.State == model.StateUp {
		return srv.Name + " gets no clients"
	}
	return srv.Name + " is " + srv.State.String()
}

// passOn makes the caller responsible for the admin state, and gives an existing one the requested end and reason. It
// waits for the disk, because a crash must no longer return the server once the work has begun.
func (w *drainWait) passOn(ctx context.Context, requested model.AdminState) error {
	return w.control.adminStateCommand(ctx, w.service, w.server, func(l *loop, s *service) error {
		l.overrides.settleRuns(s)
		own := s.adminStates[w.server].Of(w.adminState.Owner)
		if !w.isOwn(own) {
			return nil // The caller finds out who has ended it.
		}
		own.Expires, own.Why = requested.Expires, requested.Why
		caller := model.RunOf(ctx)
		if err := w.control.setAdminState(s, w.server, own, model.Reserve{}, caller); err != nil {
			return err
		}
		w.takeOver(s, w.control.signed(requested).By, caller)
		return nil
	})
}

// takeOver makes the admin state name the director and the job that are about to work under it. A mere repeat would
// leave the earlier names, and another director would then take the work for finished. Only the loop may call it.
func (w *drainWait) takeOver(s *service, by string, caller *model.Run) {
	k := override.Key{Server: w.server, Setting: override.AdminStates, Owner: w.adminState.Owner}
	before := s.commands.Get(k)
	own := s.adminStates[w.server].Of(k.Owner)
	own.By, own.Job = by, w.control.sharedJob(caller)
	if before == nil {
		return
	}
	if before.By != own.By || before.Job != own.Job {
		w.control.l.overrides.setAdminState(s, w.server, own)
		s.commands.Attribute(k, before, caller)
	}
}

// isOwn reports whether an admin state is that of this wait.
func (w *drainWait) isOwn(m model.AdminState) bool {
	return m.Owner == w.adminState.Owner && m.Since.Equal(w.adminState.Since)
}
