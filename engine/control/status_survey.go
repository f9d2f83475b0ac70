package control

import (
	"cmp"
	"context"
	"net/netip"
	"time"

	"luavs/engine/alert/tracker"
	"luavs/engine/control/survey"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/ipvs"
)

// A survey collects all present problems of the director. The tracker compares it with the previous ones, and the
// problems that have opened or closed go to the event history, the log and the policies.

// trackProblems surveys the director and reports what has changed, until ctx ends.
func (e *Engine) trackProblems(ctx context.Context) {
	timer := survey.Timer{Events: e.shared.eventSignal}
	for timer.Await(ctx) {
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
		timer.LastTook = time.Since(began)
	}
}

// survey returns what is wrong now. It reads only the services that may have a problem.
func (e *Engine) survey(ctx context.Context) (tracker.Survey, error) {
	all, err := e.stream(ctx, onlyTroubled)
	if err != nil {
		return tracker.Survey{}, err
	}
	found, err := survey.Of(all)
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
