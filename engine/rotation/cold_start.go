package rotation

import (
	"net/netip"
	"slices"
	"time"

	"luavs/engine/model"
)

// This file remembers what a virtual server was before a start with an empty table, as after a reboot or a restart of
// the proxy. A closure stops all servers too, so its end is treated like such a start.
//
// Anything may have happened during the stop, so none of this gives a server clients. It only lets a quorum continue
// that the first results confirm, and tells an outage from a new virtual server that nobody uses yet.

// patience is how long a virtual server may be without a server after the start, before that counts as an outage.
const patience = time.Minute

// A PreviousState is what still matters of the time before the start. It never changes. Its methods accept nil, which
// means that nothing matters any more.
type PreviousState struct {
	startedAt time.Time

	// hadClients is true until the first decision, if a server was in rotation before the start.
	hadClients bool

	// quorum has the servers that made the quorum, until the first results have confirmed or refuted it.
	quorum []netip.AddrPort

	interruptedBy interruption
}

// An interruption is what has ended a quorum. The zero value stands for a start, at which the servers had no results.
type interruption uint8

const (
	// someAdminStates are an ordinary loss, unless the other servers of the quorum are drained or put in maintenance too.
	someAdminStates interruption = iota + 1
	// allAdminStates have taken out every server of the quorum, as a closure does.
	allAdminStates
)

// StateBeforeLoss returns the past of a virtual server that is losing the quorum of its last decision.
// [PreviousState.After] keeps it only if admin states are the cause.
func StateBeforeLoss(last *model.DecisionRecord) *PreviousState {
	return &PreviousState{quorum: quorumOf(&model.SavedService{Decision: last}), interruptedBy: someAdminStates}
}

// RecallQuorum returns the past of a virtual server that is still in the table. It may have one if it is closed.
func RecallQuorum(saved *model.SavedService) *PreviousState {
	if len(saved.FormerQuorum) == 0 {
		return nil
	}
	return &PreviousState{quorum: saved.FormerQuorum}
}

// RecallState returns the past of a virtual server that the table lacks.
func RecallState(saved *model.SavedService, now time.Time) *PreviousState {
	serves := func(srv model.SavedServer) bool { return srv.Serves }
	hadClients := saved.HadClients || slices.ContainsFunc(saved.Servers, serves)
	return &PreviousState{startedAt: now, hadClients: hadClients, quorum: quorumOf(saved)}
}

// quorumOf returns the healthy servers that had clients under a quorum. Idle backups did not count towards it.
func quorumOf(saved *model.SavedService) (servers []netip.AddrPort) {
	if len(saved.FormerQuorum) > 0 {
		return saved.FormerQuorum
	}
	// The quorum may have been lost since the last good decision, while the policy function was failing.
	if saved.Decision == nil || saved.Decision.Quorum != model.QuorumGained || saved.Quorum == model.QuorumLost {
		return nil
	}
	for _, c := range saved.Decision.Choices {
		if !c.Guest && c.State == model.StateUp && c.ReturnedWeight() > 0 {
			servers = append(servers, c.Addr)
		}
	}
	return servers
}

// SaveIn adds the past to a saved state, whose other fields no longer show it.
func (p *PreviousState) SaveIn(k *model.SavedService) {
	if p != nil && p.interruptedBy != someAdminStates {
		k.HadClients = p.hadClients
		k.FormerQuorum = p.quorum
	}
}

// IsOverdue reports whether the former clients have waited too long for a server. Checks that wait for reports can delay
// the first decision for hours.
func (p *PreviousState) IsOverdue(v *model.ServiceView, now time.Time) bool {
	hadClients := p != nil && p.hadClients
	return hadClients && !Serves(v.Members) && now.Sub(p.startedAt) >= patience
}

// ConfirmsQuorum reports whether all servers that made the quorum are up again. After a closure, one may be missing:
// otherwise a server that fails meanwhile would keep the site on its sorry server for good.
func (p *PreviousState) ConfirmsQuorum(v *model.ServiceView) bool {
	if p == nil || p.interruptedBy == someAdminStates {
		return false
	}
	needed := len(p.quorum)
	if p.interruptedBy == allAdminStates {
		needed--
	}
	up := p.count(v, isUp)
	return up > 0 && up >= needed
}

// count returns how many servers of the quorum meet a condition.
func (p *PreviousState) count(v *model.ServiceView, meets func(*model.ServerView) bool) (n int) {
	for _, addr := range p.quorum {
		srv := v.Server(addr)
		if srv != nil && meets(srv) {
			n++
		}
	}
	return n
}

func isUp(srv *model.ServerView) bool       { return srv.State == model.StateUp }
func isTakenOut(srv *model.ServerView) bool { return srv.AdminState.Kind != "" }
func isJoining(srv *model.ServerView) bool  { return srv.Joining }

// After returns what remains once a decision for a view has been applied, and has left the given quorum.
func (p *PreviousState) After(v *model.ServiceView, quorum model.Quorum) *PreviousState {
	if p == nil || quorum != model.QuorumLost || len(p.quorum) == 0 {
		return nil
	}
	if p.count(v, isTakenOut) == len(p.quorum) {
		return &PreviousState{quorum: p.quorum, interruptedBy: allAdminStates}
	}
	if !p.mayContinue(v) {
		return nil
	}
	return &PreviousState{quorum: p.quorum, interruptedBy: p.interruptedBy}
}

// mayContinue reports whether a quorum that is lost in a view may still be confirmed later.
func (p *PreviousState) mayContinue(v *model.ServiceView) bool {
	takenOut := p.count(v, isTakenOut)
	switch p.interruptedBy {
	case someAdminStates:
		// An operator may be taking the servers out one by one. A failure among them makes it an outage.
		return takenOut > 0 && takenOut+p.count(v, isUp) == len(p.quorum)
	case allAdminStates:
		// Servers that have used up their time to start are in an ordinary outage.
		return takenOut > 0 || p.count(v, isJoining) > 0
	}
	// The first decision does not wait for all reports, nor for checks that start as down.
	return p.awaitsResults(v)
}

// awaitsResults reports whether some servers of the quorum are still starting, and all others are up.
func (p *PreviousState) awaitsResults(v *model.ServiceView) bool {
	someAreStarting := false
	for _, addr := range p.quorum {
		srv := v.Server(addr)
		switch {
		case srv == nil:
			return false
		case v.Assess(addr).Starting:
			someAreStarting = true
		case srv.State != model.StateUp:
			return false
		}
	}
	return someAreStarting
}
