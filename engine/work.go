package engine

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"luavs/checks/check"
	"luavs/engine/journal"
	"luavs/engine/model"
)

const (
	maxWorkInStatus = 1000 // of each policy
	maxWorkReported = 20   // at each reload; the rest is counted
	maxWorkNamed    = 5    // in an error
)

// A policyWork is the running and pending functions of one config. The zero value has none.
type policyWork struct {
	policy  string
	list    model.WorkList // may be nil
	log     *slog.Logger
	journal *journal.Journal
}

func (p policyWork) all() []model.Work {
	if p.list == nil {
		return nil
	}
	all := p.list.List()
	for i := range all {
		all[i].Policy = p.policy
	}
	return all
}

// status returns the work that the status shows, and how much of it is left out.
func (p policyWork) status() (shown []model.Work, more int) {
	all := p.all()
	shown = all[:min(len(all), maxWorkInStatus)]
	return shown, len(all) - len(shown)
}

// reportLost logs and records the work, which is about to be cancelled.
func (p policyWork) reportLost(why string) {
	all, now := p.all(), time.Now()
	for i, w := range all {
		subject, progress := workSubject(p.policy, w.Title()), "it was "+w.Progress(now)
		if w.About != "" {
			progress += " (" + w.About + ")"
		}
		isLast := i == maxWorkReported
		if isLast {
			subject, progress = workSubject(p.policy, "further work"), fmt.Sprintf("%d functions were running or pending", len(all)-i)
		}
		p.log.Warn("unfinished work was interrupted", "work", subject.Name, "progress", progress, "because", why)
		if isLast || w.Kind != model.WorkJob { // a job's record reports its runs
			p.journal.Add(p.policy, subject, journal.JobInterrupted, why+"; "+progress, "")
		}
		if isLast {
			return
		}
	}
}

func workSubject(policy, title string) journal.Subject {
	return journal.Subject{Service: title + " of " + policy, Name: title}
}

// CancelWork ends a run of a job or other work, and returns it as it was. The number at the end of a name can be
// left out if only one matches.
func (e *Engine) CancelWork(ctx context.Context, r JobRequest) (model.Work, error) {
	configs, err := e.selectConfigs(ctx, r.Policy)
	if err != nil {
		return model.Work{}, err
	}
	w, err := findWork(configs, r.Name)
	if err != nil {
		return w, err
	}
	if err := configs[w.Policy].work.list.Cancel(w.Name, r.By); err != nil {
		return w, fmt.Errorf("cancel %s: %w", w.Title(), err)
	}
	e.Journal().Add(w.Policy, workSubject(w.Policy, w.Title()), journal.JobCancelled, "it was "+w.Progress(time.Now()), r.By)
	return w, nil
}

// findWork returns the only work with a name.
func findWork(configs map[string]activeConfig, name string) (model.Work, error) {
	var exact, numbered []model.Work
	for _, c := range configs {
		for _, w := range c.work.all() {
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
	return model.Work{}, fmt.Errorf("%q matches %s; give the full name, and --policy if necessary", name, check.ShortList(names, maxWorkNamed, ", "))
}

// selectConfigs returns the active configs by policy: those with a path or file name, or all if that is empty.
func (e *Engine) selectConfigs(ctx context.Context, policy string) (map[string]activeConfig, error) {
	loops, err := e.runningLoops(ctx)
	if err != nil {
		return nil, err
	}
	configs := map[string]activeConfig{}
	for name, l := range loops {
		if l.unloaded || !selectsPolicy(policy, name) {
			continue
		}
		if err := l.read(ctx, func() { configs[name] = l.config }); err != nil {
			return nil, err
		}
	}
	if len(configs) == 0 && policy != "" {
		return nil, fmt.Errorf("there is no policy %q; luavs status lists them", policy)
	}
	return configs, nil
}
