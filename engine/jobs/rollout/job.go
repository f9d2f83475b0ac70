package rollout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"

	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/engine/status"
	"luavs/ipvs"
)

// ErrJobRunning means that [Roll.BeginJob] has found another job of this director, which is known to be alive.
var ErrJobRunning = override.ErrJobRunning

// ErrInterrupted means that a job has waited for a roll whose update was then interrupted. It must not try again.
var ErrInterrupted = override.ErrInterrupted

// ErrStillUpdating means that a job must wait until the timeout of an interrupted update has passed.
var ErrStillUpdating = override.ErrStillUpdating

// A jobController is a [model.Controller] that supports roll jobs, as the engine's does.
type jobController interface {
	BeginRun(ctx context.Context, service ipvs.ServiceKey, run override.Run) error
	Lease(ctx context.Context, service ipvs.ServiceKey, do override.LeaseVerb, job model.Owner) error
	ExpireRolls(ctx context.Context, service ipvs.ServiceKey, job model.Owner) error
}

// controllerOf returns the loop of a policy, which may be nil, or says why no job can roll through it.
func controllerOf(policy *model.Handle) (jobController, error) {
	if policy == nil {
		return nil, model.ErrNotInForce
	}
	active := policy.To.Load()
	if active == nil {
		return nil, model.ErrNotInForce
	}
	loop, supportsJobs := (*active).(jobController)
	if !supportsJobs {
		return nil, fmt.Errorf("%w: its controller %T does not support roll jobs", model.ErrNotInForce, *active)
	}
	return loop, nil
}

// noLoop says why the roll has no controller.
func (r *Roll) noLoop() error { return cmp.Or(r.loopErr, model.ErrNotInForce) }

// BeginJob is [Roll.Claim] for a job, whose lease also ends with ctx. The argument hasWaited is true if an earlier
// attempt of this run was refused because of another roll.
//
// If it succeeds, call end instead of [Roll.Close]. Its argument decides on a machine in the middle of its update:
//
//   - nil means that the job has finished, and has resumed its servers itself.
//   - [model.ErrNotInForce] means a reload or a stop. The machine stays out of rotation until the roll's timeout.
//   - Any other error, such as a cancellation, leaves the machine out until somebody resumes it.
func (r *Roll) BeginJob(ctx context.Context, hasWaited bool) (end func(interruption error), err error) {
	if r.loop == nil {
		return nil, r.noLoop()
	}
	running, endRun := context.WithCancel(ctx)
	run := override.Run{Owner: r.Owner, HasWaited: hasWaited, Machines: map[netip.Addr]bool{}, Done: running.Done()}
	run.Outcome = model.NewRun("roll", model.RunRoll, nil)
	for _, m := range r.queue {
		run.Machines[m.ip()] = true
	}
	err = r.inEachService(func(service ipvs.ServiceKey) error { return r.loop.BeginRun(ctx, service, run) })
	if err == nil {
		err = r.Claim(ctx)
	}
	if err != nil {
		run.Outcome.End(model.RunEnd{})
		endRun()
		return nil, err
	}
	return func(interruption error) {
		run.Outcome.End(r.describeEnd(interruption))
		endRun()
		r.Close(context.WithoutCancel(ctx))
	}, nil
}

func (r *Roll) describeEnd(interruption error) model.RunEnd {
	if interruption == nil {
		return model.RunEnd{}
	}
	end := model.RunEnd{Failure: interruption.Error(), IsInterrupted: errors.Is(interruption, model.ErrNotInForce)}
	if len(r.current.expected) > 0 && !r.current.isUpdating {
		end.Untouched = status.KeyOf(r.current.expected[0]).IP()
	}
	return end
}

// ExpireLeftovers ends the drains of interrupted jobs, or lets them expire. Call it when a policy becomes active.
func (r *Roll) ExpireLeftovers(ctx context.Context) error {
	if r.loop == nil {
		return r.noLoop()
	}
	return r.inEachService(func(service ipvs.ServiceKey) error { return r.loop.ExpireRolls(ctx, service, r.Owner) })
}

// inEachService calls f for all virtual servers of a job, and returns one of its errors.
func (r *Roll) inEachService(f func(ipvs.ServiceKey) error) (err error) {
	for _, service := range r.snapshot.services {
		err = cmp.Or(err, f(service.View.Spec.ServiceKey))
	}
	return err
}
