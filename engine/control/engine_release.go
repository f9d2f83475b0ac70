package control

import (
	"context"
	"errors"
	"slices"

	"luavs/ipvs"
)

// Hold makes services stay in the kernel when their policy no longer declares them, until [Engine.Release], so that
// another policy can take them over with their state.
func (e *Engine) Hold() {
	e.firstLoad.begin()
	e.shared.isHolding.Store(true)
}

// ExpectNoMoreServices says that the policies which have not loaded declare no services, so that [Engine.Health] does
// not miss them. [Engine.Release] implies it.
func (e *Engine) ExpectNoMoreServices() { e.firstLoad.complete() }

// Release removes the services that we own and that no policy declares any more: those of the
// last run of the daemon, and those that [Engine.Hold] kept. Call it once all policies are
// loaded. If ctx has ended it removes nothing.
func (e *Engine) Release(ctx context.Context) error { return e.ReleaseExcept(ctx, nil) }

// ReleaseExcept is like Release, but keeps the services that the named policies declared last, because those policies
// may yet be loaded.
func (e *Engine) ReleaseExcept(ctx context.Context, policies []string) error {
	return e.do(ctx, func(loops loopSet) error {
		e.shared.isHolding.Store(false)
		if len(policies) == 0 {
			e.firstLoad.complete()
		}
		if err := e.reapLoops(ctx, loops); err != nil {
			return err
		}
		var failed []error
		for policy, keys := range e.shared.unowned() {
			if slices.Contains(policies, policy) {
				continue
			}
			err := e.release(ctx, loops, policy, keys)
			failed = append(failed, err)
		}
		return errors.Join(failed...)
	})
}

// release removes those of a policy's former services that no loop owns. Draining them takes a loop, so it
// starts one if the policy has none.
func (e *Engine) release(ctx context.Context, loops loopSet, policy string, keys []ipvs.ServiceKey) error {
	orphaned := filter(keys, func(key ipvs.ServiceKey) bool { return e.owners[key].owner == nil })
	if len(orphaned) == 0 {
		return nil
	}
	e.log.Info("services are no longer declared by any policy; removing them", "policy", policy, "services", orphaned)
	l := loops[policy]
	if l == nil {
		l = e.start(policy)
		l.unloaded = true
		loops[policy] = l
	}
	if err := l.callBeforeCycle(ctx, func() { l.removeOrphaned(orphaned) }); err != nil {
		return err
	}
	for _, key := range orphaned {
		e.owners[key] = ownership{owner: l, removing: true}
	}
	return e.reapLoops(ctx, loops)
}
