package daemon

import (
	"context"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
)

// finishWork waits for the runs that may finish before a stage of the stop, or until a further signal
// arrives. If it has to wait, it tells the service manager why.
func (p *process) finishWork(ctx context.Context, stage model.StopStage) (wasInterrupted bool) {
	ctx, stopListening := p.untilNextSignal(ctx)
	defer stopListening()
	p.engine.FinishWork(ctx, stage, func() {
		p.log.Info("waiting up to a minute for running work before stopping; a second signal ends the wait",
			"advice", "luavs jobs lists the work")
		p.supervisor.notify("STATUS=waiting for running work; see luavs jobs")
	})
	return ctx.Err() != nil
}

// untilNextSignal returns a context that a further signal cancels. A simulated daemon gets none, but a test can kill it.
func (p *process) untilNextSignal(ctx context.Context) (context.Context, context.CancelFunc) {
	if !p.surroundings.areSimulated() {
		return signal.NotifyContext(ctx, syscall.SIGTERM, os.Interrupt)
	}
	ctx, cancel := context.WithCancel(ctx)
	if test := p.surroundings.Test; test != nil {
		context.AfterFunc(test.Alive, cancel)
	}
	return ctx, cancel
}

// stageAfterRelease returns the stage of a stop that has released its VIPs. A wait must prolong no outage. A director
// stays the leader of a cluster until it exits, and cannot know whether another announces a route that it has withdrawn.
func stageAfterRelease(vips []vrrp.Status, isInCluster bool) model.StopStage {
	isWithdrawnRoute := func(vip vrrp.Status) bool { return vip.ID == 0 && vip.State != vrrp.Master }
	if isInCluster || slices.ContainsFunc(vips, isWithdrawnRoute) {
		return model.AfterFailover
	}
	return model.BeforeExit
}
