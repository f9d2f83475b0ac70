package control

import (
	"context"
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/rotation/drain"
	"luavs/internal/clock/schedule"
)

// A graceWatch repeats the health page of a removed web server while its connections finish. Clients with keep-alive
// still send it requests, so they are cut off as soon as it has stopped serving. The watch has no other effect: for
// commands, events and a later listing, the server is gone. A restart ends the watch, but not the grace.
type graceWatch struct {
	loop    *loop
	service *service
	check   model.Check
	target  check.Target
	timer   schedule.Func
}

// watchGrace starts a [graceWatch] for a server whose own checks have just been stopped, if it needs one.
func (s *service) watchGrace(l *loop, srv *server.Server, now time.Time) {
	mayRepeat := func(c model.Check) bool { return c.IsHealthPage && c.OnDemand && !c.ViaService }
	decl := srv.Declared()
	index := slices.IndexFunc(decl.Checks, mayRepeat)
	if index < 0 || !s.drains.IsGrace(srv.Addr()) {
		return
	}
	w := &graceWatch{loop: l, service: s, check: decl.Checks[index], target: monitor.TargetOf(s.decl, decl, "")}
	w.check.Evaluator = nil // It may belong to a replaced policy.
	w.timer.Run = w.probe
	w.scheduleProbe(now)
}

func (w *graceWatch) scheduleProbe(now time.Time) {
	w.loop.queue.Schedule(&w.timer, w.check.Schedule.Next(now))
}

func (w *graceWatch) probe(time.Time) {
	if !w.isCurrent() {
		return
	}
	w.loop.inBackground(func(ctx context.Context) func() {
		result := monitor.RunCheck(ctx, &w.check, w.target)
		// A run that a reload has cancelled says nothing about the server.
		hasStopped := ctx.Err() == nil && server.ShowsNoService(result)
		return func() { w.probed(hasStopped) }
	})
}

func (w *graceWatch) probed(hasStopped bool) {
	now := time.Now()
	if !hasStopped || !w.isCurrent() {
		w.scheduleProbe(now)
		return
	}
	w.service.drains.SetGrace(w.target.Addr, drain.NoGrace, now)
	w.loop.changes.add(w.service, rotationChanged)
}

// isCurrent is false once the grace is over, or the address belongs to a server again.
func (w *graceWatch) isCurrent() bool {
	s, addr := w.service, w.target.Addr
	return w.loop.services.declared[s.key()] == s && s.drains.IsGrace(addr) && s.roster.Find(addr) == nil
}
