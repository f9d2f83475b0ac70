package control

import (
	"context"
	"time"

	"luavs/engine/config"
	"luavs/engine/jobs/joblog"
	"luavs/engine/model"
	"luavs/engine/model/problem"
)

// activeConfig is the version of its policy that a loop currently runs.
type activeConfig struct {
	// ctx is cancelled when another config becomes active.
	ctx    context.Context
	cancel context.CancelFunc

	// generation increases with each config, so that late results for an earlier one can be recognised and ignored.
	generation int
	since      time.Time

	// These fields are copied from [config.Config], which describes them.
	restarted string
	usage     func() model.Usage
	problems  func() []problem.Problem
	dismiss   func(problem.Problem) bool
	console   model.Console
	remedies  []model.Remedy
	notifiers map[string]model.PauseSwitch
	emptying  config.Emptying

	// These are [config.Config.IsUnedited] and [config.Config.HasNotifier].
	isUnedited, hasNotifier bool

	// hints tell the operator what the reload has left undone; see [successor].
	hints []string

	// work is the same for all configs of the loop.
	work *joblog.Supervisor

	// The policy's code calls handle, which forwards to control while this config is active or finishing its runs.
	handle *model.Handle
	api    *policyAPI
}

// startGeneration cancels the background work of the active config, and makes the loop ignore its late results.
func (l *loop) startGeneration() {
	l.config.cancel()
	l.config.ctx, l.config.cancel = context.WithCancel(l.ctx)
	l.monitors.Reload()
	l.config.generation++
}

// disconnect makes sure that the code of the config can change nothing.
func (c *activeConfig) disconnect() {
	if c.handle != nil {
		c.handle.Connect(nil)
	}
}

// dismissFailures ends those problems that are failures of the config's functions, and returns their evidence.
// The failure of a job stays, because an operator can run the job again.
func (c *activeConfig) dismissFailures(problems []problem.Problem) (dismissed []string) {
	for _, p := range problems {
		if p.Name != problem.FunctionFailed || c.dismiss == nil {
			continue
		}
		hasEnded := c.dismiss(p)
		if hasEnded {
			dismissed = append(dismissed, p.Evidence)
		}
	}
	return dismissed
}

// setHandle connects the handle of the active config to the loop. It may be nil.
func (l *loop) setHandle(h *model.Handle, declared []model.Service) {
	l.config.api = nil
	l.config.handle = h
	if h != nil {
		l.config.api = &policyAPI{l: l, handle: h, declared: declared, outranked: map[serverKey]bool{}}
		h.Connect(l.config.api)
	}
}

// inBackground runs work that may block in a goroutine of its own, and then runs the function that
// it returns in the loop. The context of the work ends when the active config is replaced.
func (l *loop) inBackground(work func(ctx context.Context) (done func())) {
	ctx := l.config.ctx
	l.tasks.Go(func() {
		done := work(ctx)
		l.send(done)
	})
}
