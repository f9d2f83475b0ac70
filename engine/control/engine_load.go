package control

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"luavs/engine/config"
	"luavs/ipvs"
)

// Policies come and go in the goroutine of [Engine.Run]. A service that one of them gives up stays in the kernel if
// another takes it over, or may yet do so.

// Load activates several configs together. A new policy starts, and one with the same name is replaced and keeps its
// state. A service may move from one of the policies to another: it stays in the kernel as it is, with its state.
//
// Load returns once the loops have acted. Changes that the kernel rejects are shown by Status, and are no error. If
// another policy declares one of the services, Load returns an error and changes nothing. If ctx is cancelled in the
// meantime, some policies may stay as they were, and services that they have handed over may stay in the kernel until
// [Engine.Release].
func (e *Engine) Load(ctx context.Context, configs ...config.Config) error {
	return e.do(ctx, func(loops loopSet) error {
		if err := e.owners.checkAvailable(configs); err != nil {
			return err
		}
		if err := e.handOverServices(ctx, configs); err != nil {
			return err
		}

		for _, c := range configs {
			e.shared.elections.Expect(c.VIPs)
		}

		// New sorry pages must be served before the loops use them, and old ones until no loop uses them.
		var dropOldPages []func()
		for _, c := range configs {
			drop := e.pages.Declare(c.Name, c.SorryPages())
			dropOldPages = append(dropOldPages, drop)
		}
		for _, c := range configs {
			if err := e.activate(ctx, loops, c); err != nil {
				return err
			}
		}
		for _, drop := range dropOldPages {
			drop()
		}
		return nil
	})
}

// handOverServices makes loops give up the services that the configs of other policies are about to declare.
func (e *Engine) handOverServices(ctx context.Context, configs []config.Config) error {
	for l, keys := range e.owners.ownedElsewhere(configs) {
		if err := l.callBeforeCycle(ctx, func() { l.handOverServices(keys) }); err != nil {
			return err
		}
		e.owners.drop(keys)
	}
	return nil
}

// activate makes a config active, in the loop of its policy or in a new one.
func (e *Engine) activate(ctx context.Context, loops loopSet, c config.Config) error {
	l := loops[c.Name]
	if l == nil {
		l = e.start(c.Name)
		loops[c.Name] = l
	}
	l.unloaded = false
	if err := l.callBeforeCycle(ctx, func() { l.activate(c) }); err != nil {
		return err
	}
	e.owners.declare(l, c.Services)
	l.vips = c.VIPs
	return nil
}

// Unload ends a policy and removes its services from the kernel. Services with servers to drain
// are removed later, once those are drained. It is no error if there is no such policy.
func (e *Engine) Unload(ctx context.Context, name string) error {
	return e.do(ctx, func(loops loopSet) error {
		l := loops[name]
		if l == nil {
			return nil
		}
		if err := e.activate(ctx, loops, config.Config{Name: name}); err != nil {
			return err
		}
		var stuck []ipvs.ServiceKey
		if err := l.callBeforeCycle(ctx, func() { stuck = l.services.blockedRemovals() }); err != nil {
			return err
		}
		if len(stuck) > 0 {
			return fmt.Errorf("policy %s: cannot remove %v from the kernel; will retry", name, stuck)
		}
		l.unloaded = true
		dropOldPages := e.pages.Declare(name, nil)
		dropOldPages()
		return e.reapLoops(ctx, loops)
	})
}

// reapLoops drops the owners of services that have been removed, and stops the loops of
// unloaded policies that have none left. A loop that does not respond keeps its services.
func (e *Engine) reapLoops(ctx context.Context, loops loopSet) error {
	var failed []error
	removing := e.owners.removing()
	for name, l := range loops {
		if len(removing[l]) > 0 {
			removed, err := l.noLongerOwned(ctx, removing[l])
			failed = append(failed, err)
			e.owners.drop(removed)
			if len(removed) < len(removing[l]) {
				continue
			}
		}
		if l.unloaded {
			l.stop()
			delete(loops, name)
		}
	}
	return errors.Join(failed...)
}

// Hold makes services stay in the kernel when their policy no longer declares them, until [Engine.Release], so that
// another policy can take them over with their state.
func (e *Engine) Hold() {
	e.firstLoad.Begin()
	e.shared.isHolding.Store(true)
}

// ExpectNoMoreServices says that the policies which have not loaded declare no services, so that [Engine.Health] does
// not miss them. [Engine.Release] implies it.
func (e *Engine) ExpectNoMoreServices() { e.firstLoad.Complete() }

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
			e.firstLoad.Complete()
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
