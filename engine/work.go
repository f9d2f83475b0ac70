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
	// maxWorkInStatus is how many functions the status lists for each policy.
	maxWorkInStatus = 1000
	// maxWorkReported is how many interrupted functions a reload reports one by one.
	maxWorkReported = 20
	// maxWorkNamed is how many functions an error message lists.
	maxWorkNamed = 5
)

// policyWork gives access to the work of one config: the running and pending functions of its jobs, handlers and
// timers. The zero value has no work.
type policyWork struct {
	policy string
	// list is nil if the config has no code.
	list    model.WorkList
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

// reportLost reports the work that is about to be cancelled, in the log and in the event history.
func (p policyWork) reportLost(why string) {
	all := p.all()
	now := time.Now()
	reported := all[:min(len(all), maxWorkReported)]
	for _, w := range reported {
		subject := workSubject(p.policy, w.Title())
		progress := "it was " + w.Progress(now)
		if w.About != "" {
			progress += " (" + w.About + ")"
		}
		p.logLost(subject, progress, why)
		// The interrupted run of a job gets its entry from the job's own record.
		if w.Kind != model.WorkJob {
			p.journalLost(subject, progress, why)
		}
	}

	if omitted := len(all) - len(reported); omitted > 0 {
		subject := workSubject(p.policy, "further work")
		progress := fmt.Sprintf("%d functions were running or pending", omitted)
		p.logLost(subject, progress, why)
		p.journalLost(subject, progress, why)
	}
}

func (p policyWork) logLost(subject journal.Subject, progress, why string) {
	p.log.Warn("unfinished work was interrupted", "work", subject.Name, "progress", progress, "because", why)
}

func (p policyWork) journalLost(subject journal.Subject, progress, why string) {
	p.journal.Add(p.policy, subject, journal.JobInterrupted, why+"; "+progress, "")
}

func workSubject(policy, title string) journal.Subject {
	return journal.Subject{Service: title + " of " + policy, Name: title}
}

// CancelWork cancels a run of a job or other work, and returns the work as it was. If the name ends in "#" and a
// number, that part can be left out as long as only one name matches.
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
	progress := "it was " + w.Progress(time.Now())
	e.Journal().Add(w.Policy, workSubject(w.Policy, w.Title()), journal.JobCancelled, progress, r.By)
	return w, nil
}

// findWork returns the work with a name. An exact match is preferred to one that lacks the number. It is an error if
// there is no match or several.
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
	return model.Work{}, fmt.Errorf("%q matches %s; give the full name, and --policy if necessary",
		name, check.ShortList(names, maxWorkNamed, ", "))
}

// selectConfigs returns the active configs of the policies that a path or file name selects, by path. An empty name
// selects all policies.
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
