package control

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"time"

	"luavs/engine/alert/tracker"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/ipvs"
)

// A survey collects all present problems of the director. The tracker compares it with the previous ones, and the
// problems that have opened or closed go to the event history, the log and the policies.

const (
	// surveyInterval is the time between two surveys if nothing happens.
	surveyInterval = 5 * time.Second

	// surveyAfterEvent is the delay from an event to the next survey. It lets the survey see other events that have the
	// same cause.
	surveyAfterEvent = 400 * time.Millisecond

	// surveyDelayFactor lengthens that delay on large sites, to this multiple of the time that the last survey took.
	surveyDelayFactor = 20
)

// trackProblems surveys the director and reports what has changed, until ctx ends.
func (e *Engine) trackProblems(ctx context.Context) {
	delay := surveyAfterEvent
	for e.awaitSurvey(ctx, delay) {
		began := time.Now()
		found, err := e.survey(ctx)
		if err != nil {
			// A survey only fails when the engine is stopping.
			return
		}
		changes := e.shared.problems.Update(found, began)
		e.reportProblems(ctx, changes)
		e.expireDeparted(ctx)
		// These too fail only when the engine is stopping.
		e.do(ctx, func(loops loopSet) error { return e.shared.sourceless.report(ctx, loops) })
		e.do(ctx, e.expireAbandonedRolls)

		delay = max(surveyAfterEvent, surveyDelayFactor*time.Since(began))
		delay = min(delay, surveyInterval)
	}
}

// awaitSurvey waits until the next survey is due: after surveyInterval, or delay after the first event if that is
// earlier. It returns false if ctx is cancelled first.
func (e *Engine) awaitSurvey(ctx context.Context, delay time.Duration) bool {
	periodic := time.NewTimer(surveyInterval)
	defer periodic.Stop()
	events := e.shared.eventSignal
	var afterEvent <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return false
		case <-events:
			// Further events are ignored, so that they cannot postpone the survey.
			events = nil
			afterEvent = time.After(delay)
		case <-afterEvent:
			return true
		case <-periodic.C:
			return true
		}
	}
}

// survey returns what is wrong now. It reads only the services that may have a problem.
func (e *Engine) survey(ctx context.Context) (tracker.Survey, error) {
	all, err := e.stream(ctx, onlyTroubled)
	if err != nil {
		return tracker.Survey{}, err
	}
	found := tracker.Survey{
		Director:   all.Director,
		Diagnosing: all.Diagnosing,
		Present:    all.Open,
		Policies:   map[string]bool{},
		Starting:   map[string]bool{},
		Startups:   map[problem.Key]model.Startup{},
		Rows:       map[string]model.RowSummary{},
		OnceJobs:   map[problem.Key]time.Time{},
		PeerNames:  assess.PeerNamesOf(all.Status),
	}
	for _, p := range all.Policies {
		found.Policies[p.Name] = true
		found.Undecided = append(found.Undecided, p.Undecided...)
		maps.Copy(found.OnceJobs, p.OnceJobs)
	}
	err = all.Each(func(_ *status.PolicyStatus, s status.ServiceStatus) {
		found.Present = append(found.Present, s.Open...)
		found.Undecided = append(found.Undecided, s.Undecided...)
		// The message about the end of an outage names the primary, even if no problem is left.
		if len(s.Open) > 0 || len(s.View.Primaries) > 0 {
			found.Rows[s.Service] = assess.Brief(&s)
		}
		for _, srv := range s.View.Servers {
			if srv.Startup != nil {
				addr := srv.Destination.Addr.String()
				down := problem.Key{Name: problem.ServerDown, Owner: s.Service, Addr: addr}
				found.Startups[down] = *srv.Startup
			}
		}
		if s.IsStarting() {
			// A problem may refer to its service by name or by key, so both are recorded.
			found.Starting[s.Name] = true
			found.Starting[s.Service] = true
		}
	})
	if err != nil {
		return found, err
	}

	found.Notified, err = e.notified(ctx)
	if err != nil {
		return found, err
	}

	// A reload may add a silence while the survey runs, and a problem is then missing from the statuses above. The
	// silences are read last, so that such a problem counts as silenced and not as resolved.
	found.Silences, err = e.silences(ctx)
	return found, err
}

// notified returns what has a notifier in its own policy.
func (e *Engine) notified(ctx context.Context) (model.Notified, error) {
	all := model.Notified{Policies: map[string]bool{}, Services: map[string]bool{}}
	err := e.readLoops(ctx, everyLoop, func(l policyLoop) {
		if !l.config.hasNotifier {
			return
		}
		all.Policies[l.name] = true
		for _, s := range l.services.declared {
			all.Services[s.decl.Name] = true
		}
	})
	return all, err
}

// silences returns the kinds of problems that the services of all policies are declared to silence.
func (e *Engine) silences(ctx context.Context) (problem.Silences, error) {
	all := problem.Silences{}
	err := e.readLoops(ctx, everyLoop, func(l policyLoop) {
		for key, s := range l.services.declared {
			all.Add(s.decl.Name, key, s.decl.Silence)
		}
	})
	return all, err
}

// reportProblems passes problems that have opened or closed to the event history, the log, and each policy that they
// concern.
func (e *Engine) reportProblems(ctx context.Context, changes []tracker.Change) {
	if len(changes) == 0 {
		return
	}
	for _, c := range changes {
		c.Record(e.History())
		c.Log(e.log)
	}
	// Errors are ignored here, because they only occur when the engine is stopping.
	e.readLoops(ctx, everyLoop, func(l policyLoop) {
		for _, c := range changes {
			if c.Problem.Policy == "" || c.Problem.Policy == l.name {
				l.events.enqueue(l.problemEvent(c))
			}
		}
	})
}

// problemEvent returns the event for a problem that has opened or closed. It refers to the problem's service and server
// even if they are gone.
func (l policyLoop) problemEvent(c tracker.Change) event {
	e := event{kind: c.Kind, reason: c.Reason(), problem: &c.Problem}
	// A problem without a service gives the zero key, which no service has.
	key, _ := ipvs.ParseServiceKey(c.Problem.Service)
	e.service = l.services.declared[key]
	if e.service == nil && c.Problem.Policy == l.name && key != (ipvs.ServiceKey{}) {
		decl := &model.Service{Name: c.Problem.ServiceName, Spec: ipvs.Service{ServiceKey: key}}
		e.service = &service{env: &l.serviceEnv, decl: decl, removing: true}
	}
	addr, err := netip.ParseAddrPort(c.Problem.Addr)
	if err != nil || e.service == nil || !l.events.hasHandler(e.kind, key) {
		return e
	}

	listed := e.service.server(addr)
	id, hasDeparted := l.shared.departed.Find(key, addr)
	// A new server may have taken the address of the one that had the problem.
	isSuccessor := listed != nil && hasDeparted && id.Name == c.Problem.Server && id.Name != listed.Name()
	if listed != nil && !isSuccessor {
		e.server = listed
	} else if hasDeparted || c.Problem.Server != "" {
		id.Name = cmp.Or(id.Name, c.Problem.Server)
		e.view = departedView(id)
	}
	return e
}
