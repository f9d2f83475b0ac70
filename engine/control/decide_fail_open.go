package control

import (
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/reason"
	"luavs/internal/clock/schedule"
)

// With fail_open, a server that is down but still responds can keep its clients; see
// [rotation.FailOpen]. When it leaves the rotation, it has a short time to finish its requests.

// recordReplaced tells each failed server whether healthy ones get the clients instead of it.
func (s *service) recordReplaced(now time.Time) {
	hasHealthy := s.facts().HasHealthyMember()
	for _, srv := range s.roster.Listed() {
		// A force does not mend a fault of the server's own.
		if srv.IsUpByForce() {
			srv.SetReplaced(hasHealthy, now)
		} else if srv.Failed() {
			srv.SetReplaced(hasHealthy && !s.getsClients(srv), now)
		}
	}
}

// failOpenWatchInterval is the usual interval of a health check.
const failOpenWatchInterval = 2 * time.Second

// A failOpenWatch keeps those inputs of fail_open current that can change without a result of a check: whether the
// clients' ports accept connections, and whether servers are still busy. Its timer runs only while the service needs
// failed servers. A service with a forced server has one too, for the probes of its port.
type failOpenWatch struct {
	loop    *loop
	service *service
	timer   schedule.Func

	// notKept is [model.Decision.NotKept] of the decision that applies.
	notKept reason.ByServer
}

// watchFailOpen is called after each decision.
func (l *loop) watchFailOpen(s *service, notKept reason.ByServer, now time.Time) {
	if !s.mayUseFailedServers() {
		return
	}
	if s.failOpenWatch == nil {
		s.failOpenWatch = &failOpenWatch{loop: l, service: s}
		s.failOpenWatch.timer.Run = s.failOpenWatch.tick
	}
	s.failOpenWatch.notKept = notKept
	isScheduled := s.failOpenWatch.timer.Index().Taken()
	if !isScheduled {
		s.failOpenWatch.probePorts(now)
	}
}

// notKept says why fail_open has left out the failed servers that still respond. Only a policy that has set
// fail_open = true gives reason to expect them in rotation.
func (s *service) notKept() reason.ByServer {
	if s.decl.FailOpen != model.FailOpenAll || s.failOpenWatch == nil {
		return nil
	}
	return s.failOpenWatch.notKept
}

func (w *failOpenWatch) tick(now time.Time) {
	for _, srv := range w.service.roster.Listed() {
		if srv.IsBusy() {
			w.update(srv, now)
		}
	}
	if w.isCurrent() {
		w.probePorts(now)
	}
}

// probePorts starts the probes that are due, and schedules the next tick if there is a reason for one.
func (w *failOpenWatch) probePorts(now time.Time) {
	s := w.service
	needsFailedServers := s.failingOpen || !s.facts().HasHealthyMember()
	for _, srv := range s.roster.Listed() {
		started := srv.StartPortProbe(needsFailedServers)
		if started {
			w.probePort(srv)
		}
	}
	if needsFailedServers {
		w.loop.queue.Schedule(&w.timer, now.Add(failOpenWatchInterval))
	}
}

func (w *failOpenWatch) probePort(srv *server.Server) {
	target := monitor.TargetOf(srv.Service(), srv.Declared(), "")
	w.loop.probe(srv.Service().PortProbe, target, func(result check.Result, _ bool) {
		srv.PortProbed(result)
		w.update(srv, time.Now())
	})
}

// update does nothing if the server or its service has been removed in the meantime.
func (w *failOpenWatch) update(srv *server.Server, now time.Time) {
	if w.isCurrent() && w.service.roster.Find(srv.Addr()) == srv {
		w.loop.updateAndRequestDecision(srv, w.service, now)
	}
}

func (w *failOpenWatch) isCurrent() bool {
	return w.loop.services.declared[w.service.key()] == w.service && w.service.mayUseFailedServers()
}

func (s *service) mayUseFailedServers() bool {
	servers := s.roster.Listed()
	return s.decl.FailOpen == model.FailOpenAll ||
		slices.ContainsFunc(servers, (*server.Server).StillResponds) ||
		slices.ContainsFunc(servers, (*server.Server).IsForced)
}
