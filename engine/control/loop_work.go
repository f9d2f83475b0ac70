package control

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/jobs/joblog"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/internal/textfmt"
)

// maxWorkNamed is how many functions an error message lists.
const maxWorkNamed = 5

// FinishWork prepares a stop. From now on no remedy and no rare job begins, while everything else continues. It returns
// when no policy has work to wait for at this stage, or ctx is cancelled. If it has to wait, it first calls onWait.
func (e *Engine) FinishWork(ctx context.Context, stage model.StopStage, onWait func()) {
	e.shared.stop.Await(ctx, stage, onWait)
}

// runInBackground is [loop.inBackground] for the run of a job, which counts as begun from now on.
func (l *loop) runInBackground(run func(context.Context)) {
	release := l.config.work.Reserve()
	ctx := l.config.ctx
	if l.config.work.IsLasting() {
		// A service that moves to another policy cancels the config's context before the reload has granted any grace.
		ctx = l.ctx
	}
	l.tasks.Go(func() {
		defer release()
		run(ctx)
	})
}

// CancelWork cancels a run of a job or other work, and returns the work as it was. If the name ends in "#" and a
// number, that part can be left out as long as only one name matches.
func (e *Engine) CancelWork(ctx context.Context, r request.Job) (model.Work, error) {
	configs, err := e.selectConfigs(ctx, r.Policy)
	if err != nil {
		return model.Work{}, err
	}
	w, err := findWork(configs, r.Name)
	if err != nil {
		return w, err
	}
	if err := configs[w.Policy].work.Cancel(w.Name, r.By); err != nil {
		return w, fmt.Errorf("cancel %s: %w", w.Title(), err)
	}
	progress := "it was " + w.Progress(time.Now())
	e.History().Add(w.Policy, joblog.Subject(w.Policy, w.Title()), history.JobCancelled, progress, r.By)
	return w, nil
}

// DismissWarnings ends the warnings about unfinished work and failed handlers in the policies that a path or file name
// selects, or in all if it is empty. It returns their evidence.
func (e *Engine) DismissWarnings(ctx context.Context, policy string) ([]string, error) {
	configs, err := e.selectConfigs(ctx, policy)
	if err != nil {
		return nil, err
	}
	dismissed := []string{}
	for path := range configs {
		dismissed = append(dismissed, e.shared.jobs.Dismiss(path)...)
	}
	isSelected := func(l policyLoop) bool { return request.SelectsPolicy(policy, l.name) }
	err = e.readLoops(ctx, isSelected, func(l policyLoop) {
		dismissed = append(dismissed, l.config.dismissFailures(l.policyProblems(time.Now()))...)
		for _, s := range l.services.declared {
			for _, warning := range l.overrides.sharedRuns(s).Dismiss() {
				dismissed = append(dismissed, s.decl.Name+": "+warning)
				l.changes.add(s, rotationChanged)
			}
		}
	})
	slices.Sort(dismissed)
	return dismissed, err
}

// findWork returns the work with a name. An exact match is preferred to one that lacks the number. It is an error if
// there is no match or several.
func findWork(configs map[string]activeConfig, name string) (model.Work, error) {
	var exact, numbered []model.Work
	for _, c := range configs {
		for _, w := range c.work.List() {
			switch {
			case w.Name == name:
				exact = append(exact, w)
			case w.Kind != model.WorkJob && strings.HasPrefix(w.Name, name+"#"):
				numbered = append(numbered, w)
			}
		}
	}
	found := exact
	if len(found) == 0 {
		found = numbered
	}
	switch len(found) {
	case 0:
		return model.Work{}, fmt.Errorf("nothing named %q is running or pending; luavs jobs lists what is", name)
	case 1:
		return found[0], nil
	}
	var names []string
	for _, w := range found {
		names = append(names, w.Name+" of "+w.Policy)
	}
	slices.Sort(names)
	return model.Work{}, fmt.Errorf("%q matches %s; give the full name, and --policy if necessary",
		name, textfmt.ShortList(names, maxWorkNamed, ", "))
}

// selectConfigs returns the active configs of the policies that a path or file name selects, by path. An empty name
// selects all policies.
func (e *Engine) selectConfigs(ctx context.Context, policy string) (map[string]activeConfig, error) {
	configs := map[string]activeConfig{}
	isSelected := func(l policyLoop) bool { return !l.unloaded && request.SelectsPolicy(policy, l.name) }
	err := e.readLoops(ctx, isSelected, func(l policyLoop) { configs[l.name] = l.config })
	if err != nil {
		return nil, err
	}
	if len(configs) == 0 && policy != "" {
		return nil, fmt.Errorf("there is no policy %q; luavs status lists them", policy)
	}
	return configs, nil
}
