package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"luavs/checks"
	"luavs/engine/jobs"
	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/internal/clock/schedule"
)

// A PauseRequest pauses jobs, remedies, windows or notifiers, or ends their pauses. Its JSON form is what the admin
// socket accepts.
type PauseRequest struct {
	// Names are those that the status lists. A name may have its kind in front, as in "window backup".
	Names []string `json:"names"`
	// Policy is the path or file name of the policy. If it is empty, all policies are searched.
	Policy string `json:"policy,omitempty"`
	// For is a duration such as "1h". Resume replaces it, and ends the pauses instead.
	For    string `json:"for,omitempty"`
	Resume bool   `json:"resume,omitempty"`
	// Why and By are the reason and the operator, for the status and the event history.
	Why string `json:"why,omitempty"`
	By  string `json:"-"`

	// Resolve replaces all other fields, and changes nothing. It asks for the pauses that the names of a resume stand
	// for. Each result has its name as the resume gives it.
	Resolve *Order `json:"-"`
}

// Pause carries out a request, and returns the pauses that it has set or ended. If a name is wrong, nothing changes.
func (e *Engine) Pause(ctx context.Context, r PauseRequest) (changed []status.PauseStatus, err error) {
	if r.Resolve != nil {
		return e.resolvePauses(ctx, *r.Resolve)
	}

	r.Why = checks.OneLine(r.Why)
	if g := e.group.Load(); g != nil {
		r.By = cmp.Or(r.By, "an operator") + " on " + g.Name
	}
	wanted, err := r.wanted(time.Now())
	if err != nil {
		return nil, err
	}

	err = e.do(ctx, func(loops loopSet) error {
		targets, err := r.targets(ctx, loops)
		if err != nil {
			return err
		}
		for _, t := range targets {
			// This is the pause that is set, or else the one that is ended, unless that has just expired.
			shown := cmp.Or(wanted, t.Switch.Get(), &model.Pause{})
			l := loops[t.Policy]
			err = l.doBeforeCycle(context.WithoutCancel(ctx), func() error { return r.apply(l.loop, t, wanted) })
			if err != nil {
				return err
			}
			changed = append(changed, t.Status(*shown))
		}
		return nil
	})
	return changed, err
}

// wanted validates the request, and returns the pause that it sets, which is nil for a resume.
func (r PauseRequest) wanted(now time.Time) (*model.Pause, error) {
	lasts, err := schedule.ParseDuration(r.For)
	switch {
	case len(r.Names) == 0:
		return nil, errors.New("want one or more names")
	case r.Resume && r.For != "":
		return nil, errors.New(`want only one of "for" and "resume"`)
	case r.Resume:
		return nil, nil
	case err != nil || lasts <= 0:
		return nil, fmt.Errorf(`for %q: want a duration above zero, such as "1h"`, checks.OneLine(r.For))
	}
	return &model.Pause{By: r.By, Why: r.Why, Since: now, Until: now.Add(lasts)}, nil
}

// targets returns what the request names, each once.
func (r PauseRequest) targets(ctx context.Context, loops loopSet) (targets []jobs.PauseTarget, err error) {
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
	policies := filter(slices.Sorted(maps.Keys(loops)), func(path string) bool { return selectsPolicy(policy, path) })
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

// apply sets or ends one pause. It must run in the loop.
func (r PauseRequest) apply(l *loop, t jobs.PauseTarget, wanted *model.Pause) error {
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
	for _, name := range l.notifierNames() {
		all = append(all, jobs.PauseTarget{Policy: l.name, Kind: model.PauseNotifier, Name: name, Switch: l.config.notifiers[name]})
	}
	return filter(all, func(t jobs.PauseTarget) bool { return t.Switch != nil })
}

func (l *loop) notifierNames() []string { return slices.Sorted(maps.Keys(l.config.notifiers)) }

// followPauses acts on the pauses that have begun or ended. Only windows need notice, because all others look at their
// pause before each run.
func (l *loop) followPauses(now time.Time) {
	l.pauses.Update(l.pauseTargets(), now)
	l.windows.Update(now)
}
