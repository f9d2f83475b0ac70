package simulate

import (
	"context"
	"slices"
	"strings"
	"time"

	"luavs/checks/check"
	"luavs/cmd/luavs/simulate/faults"
	"luavs/engine/alert/notify"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/engine/status"
	"luavs/ipvs"
	"luavs/ipvs/plan"
	"luavs/ipvs/sorrypage"
	"luavs/luaapi/bind/work"
)

// readingCalls are the requests that change nothing.
var readingCalls = []string{"http.get", "http.head", "http.options"}

// repeatableEvents may come again at any time, or report the very disturbance that a scenario causes. So do those of a VIP.
var repeatableEvents = []model.EventKind{
	model.EventStart, model.EventReload, model.EventStop, model.EventQuorumLost, model.EventQuorumGained, model.EventQuorumFound,
	model.EventIsolated, model.EventConnected, model.EventProblem, model.EventResolved, model.EventChange,
}

// pairTime returns the time of a scenario on a pair, which counts from the end of t:load.
func (o *observer) pairTime() time.Duration { return o.offset(time.Now()) - faults.PairStart }

// noteAction records a call if it is a [faults.Action], and returns a function for the end of the wait for its reply.
func (o *observer) noteAction(ctx context.Context, c call, reply check.Reply) (noteEnd func(error)) {
	isHTTPWrite := strings.HasPrefix(c.name, "http.") && !slices.Contains(readingCalls, c.name)
	isWrite := c.name == "exec.run" || isHTTPWrite
	if o == nil || !isWrite || c.by == nil || c.by.isKilled() || isCheck(ctx) || notify.IsDelivery(ctx) {
		return func(error) {}
	}
	w, isOfPolicy := work.Of(ctx)
	if !isOfPolicy {
		return func(error) {}
	}

	handler := work.CallerOf(ctx)
	action := faults.Action{
		At: o.pairTime(), Line: w.WaitsAt, Name: c.name, Field: callFields[c.name][0], Destination: c.stableDestination(),
		Content: c.String(), Origin: c.by.originOf(ctx, w), Event: string(handler.Event), By: c.by.name, Master: c.by.inCharge().name,
		MayRepeat: handler.VIP != "" || slices.Contains(repeatableEvents, handler.Event),
		HasFailed: !isSuccess(reply),
	}
	var index int
	o.record(func(out *faults.Outcome) {
		index = len(out.Actions)
		out.Actions = append(out.Actions, action)
	})
	return func(err error) {
		o.record(func(out *faults.Outcome) { out.Actions[index].IsComplete = err == nil && !c.by.isKilled() })
	}
}

func (d *director) originOf(ctx context.Context, w model.Work) faults.Origin {
	for run := model.RunOf(ctx); run != nil; run = run.Parent {
		if run.Kind == model.RunRepair {
			return faults.InRemedy
		}
	}
	handler := work.CallerOf(ctx)
	isOfJob := w.Kind == model.WorkJob || handler.Event == ""
	switch {
	case isOfJob && d.pair != nil && d.isRolling():
		return faults.InRoll
	case isOfJob:
		return faults.InJob
	case handler.VIP != "":
		return faults.InVIPHandler
	}
	return faults.InHandler
}

// isRolling reports whether a roll has taken a server out.
func (d *director) isRolling() bool {
	isRolled := func(srv *model.ServerView) bool { return slices.ContainsFunc(srv.Owners(), override.IsRollJob) }
	return slices.ContainsFunc(d.services(), func(s status.ServiceStatus) bool { return slices.ContainsFunc(s.View.Servers, isRolled) })
}

// noteDeparture wakes the story, which can ask the daemon why a server has left the rotation.
func (o *observer) noteDeparture(server place) {
	o.record(func(*faults.Outcome) {
		o.departed = append(o.departed, server)
		o.wake()
	})
}

// watchPair is [observer.watch] for a pair, whose scenarios need no waits.
func (o *observer) watchPair(t *test, d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		select {
		case <-time.After(time.Until(end)):
		case <-o.called:
		}
		pass(0)

		var departed []place
		o.record(func(*faults.Outcome) { departed, o.departed = o.departed, nil })
		for _, server := range departed {
			if service, isAtRisk := t.risksConnections(server); isAtRisk {
				left := faults.Departure{At: o.pairTime(), Service: service, Server: server.addr.String()}
				o.record(func(out *faults.Outcome) { out.Departures = append(out.Departures, left) })
			}
		}
	}
}

// risksConnections reports whether a server that has left the rotation is healthy, and the policy has not said what is to
// become of its connections. It has done so with drain, with a command, or with an exclusive decision. Nobody has a
// session on a sorry server.
func (t *test) risksConnections(server place) (service string, isAtRisk bool) {
	isSorryPage := server.addr == sorrypage.Destination(server.service).Addr
	if isSorryPage || t.isExclusive(server.service) || !t.behaviourAt(server.addr).isHealthy() {
		return "", false
	}
	declared, isDeclared := t.declared(server.service)
	setsDrain := slices.ContainsFunc(declared.Servers, func(s model.Server) bool {
		hasOwnDrain := s.Drain > 0 || s.NoDrain
		return s.Destination.Addr == server.addr && hasOwnDrain
	})
	_, isSorryServer := plan.Find(declared.SorryServers, server.addr)
	hasNoSessions := isSorryServer || !model.Drains(declared.Spec)
	if !isDeclared || declared.Drain > 0 || declared.NoDrain || setsDrain || hasNoSessions {
		return "", false
	}
	for _, s := range t.lb().services() {
		isOut := func(srv *model.ServerView) bool {
			return srv.Destination.Addr == server.addr && srv.State != model.StateUp
		}
		if s.View.Spec.ServiceKey == server.service {
			return s.Name, !slices.ContainsFunc(s.View.Servers, isOut)
		}
	}
	return "", false
}

// declared returns a virtual server of the most recently loaded policy.
func (t *test) declared(key ipvs.ServiceKey) (_ model.Service, isDeclared bool) {
	if p := t.lb().policies()[t.policy]; p != nil {
		for _, service := range p.Config().Services {
			if service.Spec.ServiceKey == key {
				return service, true
			}
		}
	}
	return model.Service{}, false
}

// finishPair records whether the policy is one for a pair, and how a scenario on a pair has ended. The caller holds the lock.
func (o *observer) finishPair(t *test) {
	c := t.lb().policies()[t.policy].Config()
	o.outcome.HasOtherDirectors, o.outcome.ObstacleToPair = c.HasOtherDirectors(), obstacleToPair(c)
	o.outcome.HasVRRP = slices.ContainsFunc(c.VIPs, func(vip vrrp.Spec) bool { return vip.ID != 0 })
	if t.pair == nil {
		return
	}
	o.outcome.Master = t.inCharge().name
	for _, a := range t.absences() {
		if a.isHealthy {
			o.outcome.Absent = append(o.outcome.Absent, a.place.String())
		}
	}
	for _, d := range t.directors {
		for _, p := range d.openProblems() {
			o.outcome.Problems = appendNew(o.outcome.Problems, string(p.Name))
		}
	}
}
