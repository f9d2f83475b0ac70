package rollout

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/status"
)

// standbyAfter is how long a healthy server must stay without clients until a roll accepts it as a standby. Any server
// looks like one until the policy function has decided.
const standbyAfter = 3 * time.Second

// A batchUpdate is the update of one batch, from its drain to its recovery.
type batchUpdate struct {
	leaving map[status.ServerKey]bool
	// isUpdating is true once the update has begun.
	isUpdating bool
	// reserves has an entry for each virtual server in which the batch had clients. Only there can it reduce capacity.
	reserves []reserve

	// expected are the servers of the batch that must be healthy afterwards. Replicas must be healthy again too.
	expected, replicas []history.Subject

	// recovering has the expected servers and the replicas, once the update has ended.
	recovering []history.Subject
	idleSince  map[status.ServerKey]time.Time
}

func (r *Roll) newBatchUpdate(batch []machine) batchUpdate {
	u := batchUpdate{leaving: map[status.ServerKey]bool{}, idleSince: map[status.ServerKey]time.Time{}}
	for _, s := range serversOf(batch) {
		u.leaving[s.Key()] = true
		if r.mustReturn(s) {
			u.expected = append(u.expected, s.Subject())
		}
		hasClients := s.isInRotation() || s.isBrieflySuspect()
		if hasClients && !u.hadClientsIn(s.Service.Service) {
			u.reserves = append(u.reserves, r.reserveOf(s.Service.Service))
		}
	}
	return u
}

func (u batchUpdate) hadClientsIn(service string) bool {
	return slices.ContainsFunc(u.reserves, func(r reserve) bool { return r.service == service })
}

// mustReturn is false for a server of another virtual server that is already down, or kept out by another owner.
func (r *Roll) mustReturn(s server) bool {
	if s.Service == r.snapshot.rolled {
		return true
	}
	isDead := s.Health == model.StateDown && !s.Standby && !r.isLeftOut(s)
	return !isDead && r.otherOwner(s) == ""
}

// BeginUpdate returns an error if the drained batch must not be updated, because too many other servers have failed
// during its drain.
func (r *Roll) BeginUpdate() error {
	if err := r.current.checkKeep(r.snapshot); err != nil {
		return err
	}
	r.current.isUpdating = true
	r.current.replicas = r.takeReplicas()
	return nil
}

// takeReplicas stops watching the servers on the machines of replicas, and returns them. They may fail in any virtual
// server while their primary restarts. A replica is a standby with another role where the batch had clients.
func (r *Roll) takeReplicas() (replicas []history.Subject) {
	isReplica := map[netip.Addr]bool{}
	for k := range r.baselines {
		s := r.snapshot.server(k)
		hasOtherRole := s.IsListed() && s.Standby && s.State == model.StateDown
		if hasOtherRole && r.current.hadClientsIn(k.Service) {
			isReplica[k.IP()] = true
		}
	}
	for k, b := range r.baselines {
		if isReplica[k.IP()] {
			replicas = append(replicas, b.server)
			delete(r.baselines, k)
		}
	}
	slices.SortFunc(replicas, compareServers)
	return replicas
}

func compareServers(a, b history.Subject) int {
	return cmp.Or(cmp.Compare(a.Addr, b.Addr), cmp.Compare(a.Service, b.Service))
}

// EndUpdate returns the servers that must recover: those of the batch, and its replicas. Call it before the batch is
// resumed, so that no other roll can begin once the drains are gone.
func (r *Roll) EndUpdate(ctx context.Context) (expected, replicas []history.Subject) {
	r.current.recovering = slices.Concat(r.current.expected, r.current.replicas)
	r.lease.needsRenewal = true
	r.updateLease(ctx)
	return r.current.expected, r.current.replicas
}

// HasRecovered reports whether a server that [Roll.EndUpdate] has named gets clients, or has settled as a healthy
// standby. From then on, [Roll.Lapse] watches it if it belongs to the batch.
func (r *Roll) HasRecovered(which history.Subject) bool {
	k := status.KeyOf(which)
	s := r.snapshot.server(k)
	if !s.IsListed() || s.isUndecided() {
		return false
	}
	// A slow check may still be counting the failures of the restart. If it went down later, that would stop the roll.
	isFalling := func(c status.CheckStatus) bool { return c.Falling }
	if slices.ContainsFunc(s.Checks, isFalling) {
		return false
	}
	isUsed := s.Serving || s.Service.Monitor
	isBack := s.isUp() && isUsed
	hasRecovered := isBack || r.current.hasSettled(s)
	if hasRecovered && r.current.leaving[k] {
		r.baselines[k] = baseline{server: s.Subject(), wasServing: s.Serving, returned: s.Returned}
	}
	return hasRecovered
}

// noteIdleServers times all recovering servers together, so that their waits do not add up if a driver asks about one
// after the other.
func (u batchUpdate) noteIdleServers(snap snapshot) {
	for _, which := range u.recovering {
		k := status.KeyOf(which)
		if snap.server(k).isIdle() {
			u.idleSince[k] = cmp.Or(u.idleSince[k], time.Now())
		} else {
			delete(u.idleSince, k)
		}
	}
}

// hasSettled reports whether an idle server is known to be meant as a standby. A job can tell that the policy function
// has decided, so it need not wait for a server that is up.
func (u batchUpdate) hasSettled(s server) bool {
	since, isIdle := u.idleSince[s.Key()]
	if !isIdle {
		return false
	}
	isDecided := s.Service.View != nil && s.isUp()
	return isDecided || time.Since(since) >= standbyAfter
}

func (s server) isUp() bool {
	return s.State == model.StateUp && !s.Failed && s.Suspect == nil && s.AdminState == nil
}

// isIdle reports whether the server is healthy and without clients.
func (s server) isIdle() bool {
	if !s.IsListed() || s.isUndecided() {
		return false
	}
	isConfirmedStandby := s.Standby && !s.Starting
	isWeightless := s.isUp() && s.Serves == 0
	return isConfirmedStandby || isWeightless
}

// isUndecided reports whether the policy function has yet to see the server's state. A status that was read from JSON
// does not tell.
func (s server) isUndecided() bool {
	view := s.Service.View
	return view != nil && view.Assess(netip.MustParseAddrPort(s.Addr)).Undecided
}
