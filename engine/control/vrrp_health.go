package control

import (
	"cmp"
	"context"
	"slices"

	"luavs/engine/control/readiness"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/health/monitor"
	"luavs/engine/status/assess"
	"luavs/ipvs"
)

// The engine shows each service to package readiness, in the loop of that service. It evaluates nothing itself.

// Health tells VRRP what this director can serve behind the VIPs of a policy. All that the policy declares counts, and so
// does any other virtual server that uses those VIPs. If that is nothing, all virtual servers count.
func (e *Engine) Health(ctx context.Context, policy string) (vrrp.Health, error) {
	situation := readiness.Situation{Policy: policy, Activity: e.shared.activity.Load(), IsCutOff: e.group.Load().IsCutOff()}
	if h, isCurrent := e.health.Recall(situation); isCurrent {
		return h, nil
	}
	loops, err := e.runningLoops(ctx)
	if err != nil {
		return vrrp.Health{}, err
	}
	own := loops[policy]
	var declared [][]ipvs.ServiceKey
	for _, l := range loops {
		declared = append(declared, l.declares)
	}
	counts := readiness.ForeignScope(own.vips, own.declares, declared)

	var obstacles map[string]string
	if e.findObstacles != nil {
		obstacles = e.findObstacles()
	}
	t := readiness.NewTally(own.vips, obstacles, situation.IsCutOff)
	for name, l := range loops {
		isOwn := name == policy
		if !isOwn && !slices.ContainsFunc(l.declares, counts) {
			continue
		}
		readErr := l.read(ctx, func() {
			t.AddChanges(l.events.count)
			for key, s := range l.services.declared {
				if isOwn || counts(key) {
					view := s.readiness(l.monitors)
					t.Add(&view)
				}
			}
		})
		err = cmp.Or(err, readErr)
		situation.Activity++ // This read has changed nothing.
	}
	if t.IsEmpty() {
		t.AddFirstLoad(&e.firstLoad, e.kernel, firstResultsGrace)
	} else if err == nil {
		e.health.Remember(situation, t.Result())
	}
	return t.Result(), err
}

// Offers returns what this director would serve as master, for the comparison with its peers.
func (e *Engine) Offers(ctx context.Context, vips []vrrp.Status) (cluster.Offers, error) {
	offers := cluster.Offers{Services: map[string]cluster.OfferedService{}}
	holders := assess.VIPHoldersOf(vips)
	err := e.readLoops(ctx, everyLoop, func(l policyLoop) {
		offers.HasNotifier = offers.HasNotifier || len(l.config.notifiers) > 0
		isOwn := addressTest(l.monitors.Machine)
		for key, s := range l.services.declared {
			if key.IsMonitor() {
				continue
			}
			view := s.readiness(l.monitors)
			offers.Services[key.String()] = view.Offer(holders, isOwn)
		}
	})
	return offers, err
}

// readiness returns the service, whose checks are in monitors, as package readiness sees it.
func (s *service) readiness(monitors *monitor.Set) readiness.Service {
	// A large site is rated five times a second, so its keys are hashed only once.
	if s.standingID == 0 {
		s.standingID = vrrp.NewServiceID(s.key().String())
	}
	return readiness.Service{
		Decl:          s.decl,
		ID:            s.standingID,
		Servers:       s.roster.Listed(),
		Checks:        monitors,
		Members:       s.members,
		Actual:        s.entry.Actual,
		IsRejected:    s.entry.Error != "",
		IsForeign:     s.phase == phaseForeign,
		IsSettled:     s.isSettled(),
		IsClosed:      s.closure != nil,
		IsFailingOpen: s.failingOpen,
		HasStandIn:    len(s.roster.StandIns()) > 0,
		LacksList:     s.listed.LacksResponse(),
	}
}
