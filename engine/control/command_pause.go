package control

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"luavs/engine/control/operator"
	"luavs/engine/control/request"
	"luavs/engine/jobs"
	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/internal/textfmt"
)

// A pause stops a job, a remedy, a window or a notifier for a time.

// Pause carries out a request, and returns the pauses that it has set or ended. If a name is wrong, nothing changes.
func (e *Engine) Pause(ctx context.Context, r request.Pause) (changed []status.PauseStatus, err error) {
	r.Why = textfmt.OneLine(r.Why)
	r.By = e.signature(r.By)
	wanted, err := r.Wanted(time.Now())
	if err != nil {
		return nil, err
	}

	err = e.do(ctx, func(loops loopSet) error {
		targets, err := namedPauseTargets(ctx, loops, r)
		if err != nil {
			return err
		}
		for _, t := range targets {
			// This is the pause that is set, or else the one that is ended, unless that has just expired.
			shown := cmp.Or(wanted, t.Switch.Get(), &model.Pause{})
			l := loops[t.Policy]
			err = l.doBeforeCycle(context.WithoutCancel(ctx), func() error { return applyPause(l.loop, r, t, wanted) })
			if err != nil {
				return err
			}
			changed = append(changed, t.Status(*shown))
		}
		return nil
	})
	return changed, err
}

// namedPauseTargets returns what a request names, each once.
func namedPauseTargets(ctx context.Context, loops loopSet, r request.Pause) (targets []jobs.PauseTarget, err error) {
	all, err := collectPauseTargets(ctx, loops, r.Policy)
	if err != nil {
		return nil, err
	}

	find := jobs.ToPause
	if r.Resume {
		find = jobs.ToResume
	}
	for _, name := range r.Names {
		found, err := find(all, name)
		if err != nil {
			return nil, err
		}
		targets = append(targets, filter(found, func(t jobs.PauseTarget) bool { return !slices.ContainsFunc(targets, t.Is) })...)
	}
	return targets, nil
}

const anyPolicy = ""

// collectPauseTargets returns everything that can be paused in the policies with a path or file name.
func collectPauseTargets(ctx context.Context, loops loopSet, policy string) (all []jobs.PauseTarget, err error) {
	isSelected := func(path string) bool { return request.SelectsPolicy(policy, path) }
	policies := filter(slices.Sorted(maps.Keys(loops)), isSelected)
	if len(policies) == 0 && policy != anyPolicy {
		return nil, fmt.Errorf("there is no policy %q; luavs status lists them", policy)
	}
	for _, path := range policies {
		l := loops[path]
		err = l.read(ctx, func() { all = append(all, l.pauseTargets()...) })
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// applyPause sets or ends one pause. It must run in the loop.
func applyPause(l *loop, r request.Pause, t jobs.PauseTarget, wanted *model.Pause) error {
	err := t.Switch.Set(wanted)
	if err != nil {
		return fmt.Errorf("cannot keep the pause of %s in the store of %s: %w", t.Name, t.Policy, err)
	}
	if r.Resume {
		l.pauses.Resumed(t, r.Why, r.By)
	}
	l.followPauses(time.Now())
	return nil
}

// pauseTargets returns everything in the policy that can be paused.
func (l *loop) pauseTargets() []jobs.PauseTarget {
	all := l.jobs.PauseTargets()
	for _, r := range l.config.remedies {
		all = append(all, jobs.PauseTarget{Policy: l.name, Kind: model.PauseRemedy, Name: r.Name, Switch: r.Pause})
	}
	all = append(all, l.windows.PauseTargets(l.name)...)
	for _, name := range l.config.notifierNames() {
		all = append(all, jobs.PauseTarget{Policy: l.name, Kind: model.PauseNotifier, Name: name, Switch: l.config.notifiers[name]})
	}
	return filter(all, func(t jobs.PauseTarget) bool { return t.Switch != nil })
}

func (c *activeConfig) notifierNames() []string { return slices.Sorted(maps.Keys(c.notifiers)) }

// followPauses acts on the pauses that have begun or ended. Only windows need notice, because all others look at their
// pause before each run.
func (l *loop) followPauses(now time.Time) {
	l.pauses.Update(l.pauseTargets(), now)
	l.windows.Update(now)
}

// PausesOf returns the pauses that the names of a resume stand for, each under the name that the resume has for it.
// It changes nothing. A server with something to resume comes before a pause with the same name.
func (e *Engine) PausesOf(ctx context.Context, resume request.Submission) (meant []status.PauseStatus, err error) {
	err = e.do(ctx, func(loops loopSet) (err error) {
		meant, err = pausesOf(ctx, loops, operator.Command{Submission: resume})
		return err
	})
	return meant, err
}

func pausesOf(ctx context.Context, loops loopSet, c operator.Command) (meant []status.PauseStatus, err error) {
	all, err := collectPauseTargets(ctx, loops, anyPolicy)
	if err != nil {
		return nil, err
	}
	for _, name := range c.ServerNames() {
		paused := jobs.PauseStatuses(jobs.NamedTargets(all, name))
		if len(paused) == 0 || c.ResumesServer(ctx, loops, name) {
			continue
		}
		for _, p := range paused {
			p.Name = name
			meant = append(meant, p)
		}
	}
	return meant, ctx.Err()
}
