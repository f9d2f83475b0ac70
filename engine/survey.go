package engine

import (
	"context"
	"net/netip"
	"time"

	"luavs/engine/internal/problems"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/ipvs"
)

const (
	surveyEvery = 5 * time.Second

	// An event brings the next survey forward. It waits for what else happens for the same reason, and for longer
	// on a site where it takes much time.
	surveyAfterEvent = 400 * time.Millisecond
	surveyRestFactor = 20
)

// UseDirector sets a function that adds to each status what the engine does not know, such as the VIPs. Any goroutine
// may call that function. Call UseDirector before Run.
func (e *Engine) UseDirector(describe func(*status.Status)) { e.describeDirector = describe }

// UseProblemKeeper makes open problems survive a restart, so that none is reported twice. Call it before Run.
func (e *Engine) UseProblemKeeper(k journal.Keeper) { e.registry.problems.UseKeeper(k) }

// trackProblems surveys the director and reports what has changed, until ctx ends.
func (e *Engine) trackProblems(ctx context.Context) {
	rest := surveyAfterEvent
	for e.awaitSurvey(ctx, rest) {
		began := time.Now()
		found, err := e.survey(ctx)
		if err != nil {
			return // the engine stops
		}
		e.reportProblems(ctx, e.registry.problems.Update(found, began))
		rest = min(max(surveyAfterEvent, surveyRestFactor*time.Since(began)), surveyEvery)
	}
}

// awaitSurvey waits until a survey is due, and returns false if ctx ends first.
func (e *Engine) awaitSurvey(ctx context.Context, rest time.Duration) bool {
	periodic := time.NewTimer(surveyEvery)
	defer periodic.Stop()
	events, soon := e.registry.happened, (<-chan time.Time)(nil)
	for {
		select {
		case <-ctx.Done():
			return false
		case <-events:
			events, soon = nil, time.After(rest)
		case <-soon:
			return true
		case <-periodic.C:
			return true
		}
	}
}

// survey returns what is wrong now. It reads only the virtual servers that may have a problem.
func (e *Engine) survey(ctx context.Context) (problems.Survey, error) {
	all, err := e.stream(ctx, onlyTroubled)
	if err != nil {
		return problems.Survey{}, err
	}
	found := problems.Survey{
		Director: all.Director, Diagnosing: all.Diagnosing, Present: all.Open, Policies: map[string]bool{}, Starting: map[string]bool{},
		Startups: map[model.ProblemKey]model.Startup{},
	}
	for _, p := range all.Policies {
		found.Policies[p.Name] = true
		found.Undecided = append(found.Undecided, p.Undecided...)
	}
	err = all.Each(func(_ *status.PolicyStatus, s status.ServiceStatus) {
		found.Present = append(found.Present, s.Open...)
		found.Undecided = append(found.Undecided, s.Undecided...)
		for _, srv := range s.View.Servers {
			if srv.Startup != nil {
				down := model.ProblemKey{Name: model.ProblemServerDown, Owner: s.Service, Addr: srv.Destination.Addr.String()}
				found.Startups[down] = *srv.Startup
			}
		}
		if s.IsStarting() {
			found.Starting[s.Name], found.Starting[s.Service] = true, true
		}
	})
	if err != nil {
		return found, err
	}
	found.Silences, err = e.silences(ctx) // last, so that it has each silence that has hidden a problem above
	return found, err
}

// silences returns what the virtual servers of all policies silence.
func (e *Engine) silences(ctx context.Context) (model.Silences, error) {
	loops, err := e.runningLoops(ctx)
	if err != nil {
		return nil, err
	}
	all := model.Silences{}
	for _, l := range loops {
		err := l.read(ctx, func() {
			for key, s := range l.services.declared {
				all.Add(s.decl.Name, key, s.decl.Silence)
			}
		})
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// reportProblems passes changes to the history, and to each policy that they concern.
func (e *Engine) reportProblems(ctx context.Context, changes []problems.Change) {
	if len(changes) == 0 {
		return
	}
	for _, c := range changes {
		c.Record(e.Journal())
		c.Log(e.log)
	}
	loops, _ := e.runningLoops(ctx) // it fails only if the engine stops
	for _, l := range loops {
		l.read(ctx, func() {
			for _, c := range changes {
				if c.Problem.Policy == "" || c.Problem.Policy == l.name {
					l.events.hold(l.problemEvent(c))
				}
			}
		})
	}
}

// problemEvent returns the event for a change, with as much of its subject as still exists.
func (l policyLoop) problemEvent(c problems.Change) event {
	e := event{kind: c.Kind, reason: c.Reason(), problem: &c.Problem}
	key, _ := ipvs.ParseServiceKey(c.Problem.Service) // the zero key is that of no service
	e.service = l.services.declared[key]
	addr, err := netip.ParseAddrPort(c.Problem.Addr)
	if err == nil && e.service != nil && l.events.isObserved(e.kind, key) {
		e.server = e.service.server(addr)
	}
	return e
}

// subjects returns the virtual servers and the real servers of some policies.
func (e *Engine) subjects(ctx context.Context, policies map[string]bool) (all []journal.Subject, err error) {
	loops, err := e.runningLoops(ctx)
	if err != nil {
		return nil, err
	}
	for name, l := range loops {
		if !policies[name] {
			continue
		}
		err := l.read(ctx, func() {
			for _, s := range l.services.declared {
				all = append(all, s.subject(nil))
				for _, srv := range s.servers {
					all = append(all, s.subject(srv))
				}
			}
		})
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

func (c *control) Subjects(ctx context.Context, policies map[string]bool) ([]journal.Subject, error) {
	return c.l.registry.subjects(ctx, policies)
}

func (c *control) Problems() *model.ProblemList {
	if list := c.l.registry.problems.List(); list != nil && list.Policies[c.l.name] {
		return list
	}
	return nil
}
