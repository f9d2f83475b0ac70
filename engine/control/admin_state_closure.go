package control

import (
	"cmp"
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/jobs/window"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/pool/override"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
)

// A service is closed while a command or a window gives all its servers a maintenance admin state. The
// admin states keep the clients away. This file tracks that their absence is intended, and so is no outage.

const (
	// maxEndlessClosure is how long a closure without an end is no outage. After that, it may have been forgotten.
	maxEndlessClosure = time.Hour

	// reopeningGrace is how long the servers have to pass their checks after a closure.
	reopeningGrace = time.Minute
)

// A closure is the state of a service from when it is closed until all its servers are back, or reopeningGrace has
// passed since it was reopened.
type closure struct {
	// since is when this loop found the service closed.
	since time.Time
	// windows are the active windows that close the service.
	windows window.Maintenance

	// isReopening is true once nothing closes the service any more, and graceEnds is then scheduled.
	isReopening bool
	graceEnds   schedule.Func
}

// updateClosure follows the commands and the windows that close a service.
func (o *overrides) updateClosure(s *service) {
	windows := o.windows.Maintenance().Closing(s.key(), s.decl.Name)
	isClosed := len(windows) > 0 || len(s.commands.Closures()) > 0
	wasClosed := s.closure != nil && !s.closure.isReopening
	if !isClosed && !wasClosed {
		return
	}
	if !wasClosed {
		s.closure = &closure{since: time.Now()}
	}
	c := s.closure
	// A window that is active when the daemon starts has not just closed anything.
	if s.isManaged() {
		s.recordWindows(history.Close, windows, c.windows)
		s.recordWindows(history.Reopen, c.windows, windows)
	}
	c.windows = windows
	o.env.changes.add(s, inputChanged)
	if isClosed {
		return
	}

	c.isReopening = true
	c.graceEnds.Run = func(time.Time) {
		if s.closure == c && o.services.declared[s.key()] == s {
			s.closure = nil
			o.env.changes.add(s, inputChanged)
		}
	}
	o.env.queue.Schedule(&c.graceEnds, time.Now().Add(reopeningGrace))
}

// recordWindows adds an entry to the event history for each of some windows that is not among the others.
func (s *service) recordWindows(kind history.Kind, some, others window.Maintenance) {
	for _, w := range some {
		// A reload replaces the values, so only the names can be compared.
		isSame := func(other *model.Window) bool { return other.Name == w.Name }
		if !slices.ContainsFunc(others, isSame) {
			s.env.events.events.Add(s.env.name, s.subject(nil), kind, "", string(w.Owner()))
		}
	}
}

func (s *service) isReopening() bool { return s.closure != nil && s.closure.isReopening }

// finishReopening forgets a closure as soon as clients are served and all servers are back, so that a new outage is
// reported immediately. The first server is not enough, because a fit function or an alert may count on more.
func (s *service) finishReopening() {
	isServing := func(d ipvs.Destination) bool {
		srv := s.server(d.Addr)
		return hasWeight(d) && srv != nil && !srv.Failed()
	}
	if !s.isReopening() || slices.ContainsFunc(s.roster.Listed(), isYetToReturn) {
		return
	}
	if s.quorum != model.QuorumLost && slices.ContainsFunc(s.members, isServing) {
		s.closure = nil
	}
}

// isYetToReturn reports whether a server is still stopped or unchecked after a closure, although nothing keeps it out.
func isYetToReturn(srv *server.Server) bool {
	if srv.IsTakenOut() {
		return false
	}
	isStopped := srv.Failed() && !srv.HasOtherRole()
	return isStopped || srv.State() == model.StateUnknown
}

// describeClosure returns nil unless the service is closed. Of several closures, it describes the one that lasts longest.
func (s *service) describeClosure(now time.Time) *model.Closure {
	if s.closure == nil || s.closure.isReopening {
		return nil
	}
	var all []model.Closure
	for _, m := range s.commands.Closures() {
		isOverdue := m.Expires.IsZero() && now.Sub(m.Since) >= maxEndlessClosure
		all = append(all, model.Closure{Owner: m.Owner, By: m.By, Why: m.Why, Since: m.Since, Expires: m.Expires, Overdue: isOverdue})
	}
	for _, w := range s.closure.windows {
		_, end := w.At(now)
		all = append(all, model.Closure{Owner: w.Owner(), By: string(w.Owner()), Since: s.closure.since, Expires: end})
	}
	if len(all) == 0 {
		// The store has ended the last command, and the loop has yet to follow it.
		return nil
	}

	longest := slices.MaxFunc(all, byEnd)
	// As long as one closure is intended, a forgotten one does no harm.
	longest.Overdue = !slices.ContainsFunc(all, func(c model.Closure) bool { return !c.Overdue })
	return &longest
}

// byEnd orders closures by when they expire, with those that never do last.
func byEnd(a, b model.Closure) int {
	if a.Expires.IsZero() != b.Expires.IsZero() {
		// The zero time is the earliest, but stands for the latest.
		return b.Expires.Compare(a.Expires)
	}
	return cmp.Or(a.Expires.Compare(b.Expires), a.Since.Compare(b.Since))
}

// followClosure gives all servers of a service the admin states of the commands that close it.
func (o *overrides) followClosure(s *service) {
	o.updateClosure(s)
	for _, srv := range s.roster.All() {
		o.followAdminStates(s, srv)
	}
}

// closureKey returns the key of the command with which an owner closes a service.
func closureKey(owner model.Owner) override.Key {
	return override.Key{Server: override.AllServers, Setting: override.AdminStates, Owner: owner}
}

// isClosed reports whether a service is closed or reopening, so that its servers may be stopped on purpose.
func (set *serviceSet) isClosed(decl *model.Service) bool {
	found := set.declared[decl.Spec.ServiceKey]
	return found != nil && found.closure != nil
}
