package work

import (
	"context"
	"slices"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
)

// DelaysStop implements [model.LastingWork].
func (r *Registry) DelaysStop(requested time.Time, stage model.StopStage) bool {
	o := r.lock()
	defer o.unlock()
	return slices.ContainsFunc(o.versions, func(version *Registry) bool {
		deadline := requested.Add(min(version.grace(), model.MaxStopDelay))
		if !time.Now().Before(deadline) {
			return false
		}
		if stage >= model.AfterFailover && version.isBecomingBackup() {
			return true
		}
		waitsForAllRuns := stage == model.BeforeExit || version.Grace != nil
		return waitsForAllRuns && version.hasRuns(deadline)
	})
}

// isBecomingBackup reports whether a recent event backup has not been handled yet. A handler that runs for longer is
// the lasting work of a backup, and delays no stop.
func (r *Registry) isBecomingBackup() bool {
	for i := range r.items {
		isRecent := time.Since(i.work.Since) < model.MaxStopDelay
		if i.event == vrrp.Backup && isRecent && !i.isInterrupted {
			return true
		}
	}
	return false
}

// IsStopping reports whether the daemon is about to stop, so that no further work on a server may begin.
func (r *Registry) IsStopping() bool {
	defer r.lock().unlock()
	return r.supervisor != nil && r.supervisor.IsStopping()
}

// InterruptForStop cancels the function of a context now, as the stop would later. It does nothing outside a run.
func (r *Registry) InterruptForStop(ctx context.Context, advice string) {
	defer r.lock().unlock()
	function := model.RunOf(ctx)
	isCaller := func(i *Item) bool { return function != nil && i.outcome == function }
	r.interrupt(model.Interruption{Why: stopped, Advice: advice}, isCaller)
}

// Close implements [model.LastingWork].
func (r *Registry) Close() {
	o := r.lock()
	defer o.unlock()
	withoutGrace := model.Interruption{Why: stopped, Advice: setGrace + ", for up to a minute at a stop"}
	switch {
	case r.isReplaced:
		r.close(model.Interruption{Why: reloaded, Advice: "reload_grace cannot help a policy that must be restarted"})
	case !r.HasGrace():
		o.closeAll(withoutGrace)
	default:
		r.interruptWithoutGrace(withoutGrace)
		o.closeAll(model.Interruption{Why: stopped, Advice: "a stop waits for reload_grace, but at most a minute"})
	}
}

// Wait waits until the functions that [Registry.Close] has cancelled have returned. It leaves out an operator's code,
// whose item lasts until a client has read its output.
func (r *Registry) Wait(ctx context.Context) error {
	o := r.lock()
	cancelled := o.find(func(i *Item) bool {
		isCovered := i.registry == r || r == o.active()
		return isCovered && i.work.Kind != model.WorkEval
	})
	o.unlock()
	return awaitAll(ctx, cancelled)
}
