package notify

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/ipvs"
)

// inhibit is the stage that leaves out the problems which would only be noise. Most of them become undecided, which
// means that the notifier neither reports nor resolves them. The given list is not modified.
func (n *Notifier) inhibit(ctx context.Context, list *model.ProblemList) *model.ProblemList {
	list = n.coverage.withoutFlapping(list)
	list = n.withoutStarting(ctx, list)
	list = n.withoutConsequences(list)
	return n.coverage.withoutIgnoredQuorums(list)
}

// withoutFlapping returns a list in which the outage of a server is undecided while the server flaps.
func (c *Coverage) withoutFlapping(list *model.ProblemList) *model.ProblemList {
	// Flapping is only a warning, so it cannot stand for the failure of a critical monitor.
	isCritical := map[problem.Key]bool{}
	for _, p := range list.Open {
		if p.Severity == problem.Critical {
			isCritical[p.Key()] = true
		}
	}
	undecided := map[problem.Key]bool{}
	for _, p := range list.Open {
		outage := p.Key()
		outage.Name = problem.ServerDown
		isReportedAsFlapping := p.Name == problem.ServerFlapping && c.wants(p) && !isCritical[outage]
		if isReportedAsFlapping {
			undecided[outage] = true
		}
	}
	return withUndecided(list, undecided)
}

// withUndecided returns a list in which some problems are undecided instead of open. It takes over the map.
func withUndecided(list *model.ProblemList, undecided map[problem.Key]bool) *model.ProblemList {
	if len(undecided) == 0 {
		return list
	}

	quiet := *list
	quiet.Open = slices.DeleteFunc(slices.Clone(list.Open), func(p problem.Problem) bool { return undecided[p.Key()] })
	maps.Copy(undecided, list.Undecided)
	quiet.Undecided = undecided
	return &quiet
}

// mayPersist reports whether it is too early to say that a problem is over, although a list does not have it as open.
func mayPersist(p problem.Problem, list *model.ProblemList) bool {
	return list.Undecided[p.Key()] || list.Starting[p.Service]
}

// confirmTimeout limits how long one run waits for a busy engine, because all other problems wait too. The remaining
// servers are then reported by their last results.
const confirmTimeout = 5 * time.Second

// A lateStart is the outage of a server that has used up its time to start.
type lateStart struct {
	noticed time.Time

	// isConfirmed stays true once a check has confirmed the failure, so that a report costs at most one early check.
	isConfirmed bool
}

// withoutStarting returns a list in which the outage of a server that was added or resumed is undecided until its grace
// is over, and a check has then found it failing.
func (n *Notifier) withoutStarting(ctx context.Context, list *model.ProblemList) *model.ProblemList {
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	undecided := map[problem.Key]bool{}
	lateStarts := map[problem.Key]lateStart{}
	for _, p := range list.Open {
		key := p.Key()
		startup, isStarting := list.Startups[key]
		switch {
		case !isStarting:
		case n.coverage.isInGrace(startup):
			undecided[key] = true
		case n.coverage.wants(p) && n.coverage.hasSubject(p, n.env.Policy, list.Notified):
			lateStarts[key] = n.confirm(ctx, p, n.lateStarts[key])
			if !lateStarts[key].isConfirmed {
				undecided[key] = true
			}
		}
	}
	n.lateStarts = lateStarts
	return withUndecided(list, undecided)
}

// confirm asks the engine about a late start that is not confirmed yet, and returns its new state.
func (n *Notifier) confirm(ctx context.Context, p problem.Problem, late lateStart) lateStart {
	if late.isConfirmed {
		return late
	}
	// The engine has formatted both values, so they are valid.
	service, _ := ipvs.ParseServiceKey(p.Service)
	addr, _ := netip.ParseAddrPort(p.Addr)
	late.noticed = cmp.Or(late.noticed, time.Now())
	isFailing := n.newest.Load().env.Handle.ConfirmFailure(ctx, service, addr, late.noticed)
	late.isConfirmed = isFailing || errors.Is(ctx.Err(), context.DeadlineExceeded)
	return late
}

// isInGrace reports whether a server still has time to start. That time is granted by the notifier's field grace, or by
// the rolling restart that has resumed the server.
func (c *Coverage) isInGrace(s model.Startup) bool {
	return time.Since(s.Since) < c.Grace || time.Now().Before(s.Awaited)
}

// inhibitGrace is how long a problem stays inhibited after its cause has ended. The directors of a pair do not notice a
// recovery at the same moment.
const inhibitGrace = 30 * time.Second

// inhibited has the problems that are suppressed because the notifier reports their cause, each with the last time at
// which that cause was present.
type inhibited map[problem.Key]time.Time

// withoutConsequences returns a list in which two kinds of problem are undecided: that this director is ineligible in
// an outage that leaves no director eligible, and that commands do not reach a director that is gone.
func (n *Notifier) withoutConsequences(list *model.ProblemList) *model.ProblemList {
	if n.env.VIPs == nil {
		return list
	}
	if n.inhibited == nil {
		n.inhibited = inhibited{}
	}
	for _, vip := range n.env.VIPs() {
		if isUnfitEverywhere(vip) && n.coversOutage(list, vip) {
			n.inhibited[problem.Key{Name: problem.VIPUnfit, Owner: vip.String()}] = time.Now()
			n.retractUnfitNote(vip.String())
		}
		if n.coverage.wants(problem.New(problem.PeerGone, "")) {
			n.inhibited.addMissingPeers(vip, list)
		}
	}
	maps.DeleteFunc(n.inhibited, func(_ problem.Key, last time.Time) bool { return time.Since(last) > inhibitGrace })

	undecided := map[problem.Key]bool{}
	for _, p := range list.Open {
		if _, isInhibited := n.inhibited[p.Key()]; isInhibited {
			undecided[p.Key()] = true
		}
	}
	return withUndecided(list, undecided)
}

// isUnfitEverywhere reports whether a vrrp has several directors, and none is eligible. If one were, it would relieve
// an ineligible master.
func isUnfitEverywhere(vip vrrp.Status) bool {
	masterIsUnfit := vip.State == vrrp.Master || vip.MasterIsUnfit
	return vip.Unfit != "" && masterIsUnfit && vip.Peer.IsValid()
}

func (n *Notifier) coversOutage(list *model.ProblemList, vip vrrp.Status) bool {
	isAffected := func(p problem.Problem) bool {
		isUnserved := p.Name == problem.VIPUnserved && p.VIP == vip.String()
		return p.Name == problem.ServiceAffected || isUnserved
	}
	return slices.ContainsFunc(n.coverage.covered(list.Open, n.env.Policy, list.Notified), isAffected)
}

// addMissingPeers inhibits the problem of an unreachable peer if VRRP has lost that director too. Peers may have other
// addresses for share than for VRRP, so all such problems are inhibited once VRRP hears no other director.
func (in inhibited) addMissingPeers(vip vrrp.Status, list *model.ProblemList) {
	for _, p := range list.Open {
		if p.Name != problem.PeerUnreachable {
			continue
		}
		// Without the address of a peer, the problem is that this director cannot listen.
		peer, err := netip.ParseAddrPort(p.Part)
		isGone := vip.LostPeer.IsValid() || slices.Contains(vip.Missing, peer.Addr())
		if err == nil && isGone {
			in[p.Key()] = time.Now()
		}
	}
}
