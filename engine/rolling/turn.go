package rolling

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health"
	"luavs/engine/journal"
)

// standbyAfter is how long a healthy server must stay without clients until a roll accepts it as a standby. Any server
// looks like one until the policy function has decided.
const standbyAfter = 3 * time.Second

// A turn is the update of one batch, from its drain to its recovery.
type turn struct {
	leaving map[key]bool
	// reserves has one for each virtual server in which the batch had clients. As for a drain, the others do not count.
	reserves []reserve

	// expected are the servers of the batch that must be healthy afterwards. Replicas must be healthy again too.
	expected, replicas []journal.Subject
	idleSince          map[key]time.Time
}

func (r *Roll) turnOf(batch []machine) turn {
	t := turn{leaving: map[key]bool{}, idleSince: map[key]time.Time{}}
	for _, s := range serversOf(batch) {
		t.leaving[s.key()] = true
		if r.mustReturn(s) {
			t.expected = append(t.expected, s.subject())
		}
		if s.isInRotation() && !t.hadClientsIn(s.service.Service) {
			t.reserves = append(t.reserves, r.reserveOf(s.service.Service))
		}
	}
	return t
}

func (t turn) hadClientsIn(service string) bool {
	return slices.ContainsFunc(t.reserves, func(r reserve) bool { return r.service == service })
}

// mustReturn is false for a server of another virtual server that is out for reasons of its own.
func (r *Roll) mustReturn(s server) bool {
	if s.service == r.site.rolled {
		return true
	}
	isDead := s.Health == health.StateDown && !s.Standby && !r.isLeftOut(s)
	return !isDead && r.otherOwner(s) == ""
}

// BeginUpdate returns an error if the drained batch must not be updated, because too many other servers have failed
// during its drain.
func (r *Roll) BeginUpdate() error {
	if err := r.turn.checkKeep(r.site); err != nil {
		return err
	}
	r.turn.replicas = r.takeReplicas()
	return nil
}

// takeReplicas stops watching the servers on the machines of replicas, and returns them. They may fail in any virtual
// server while their primary restarts. A replica is a standby with another role where the batch had clients.
func (r *Roll) takeReplicas() (replicas []journal.Subject) {
	isReplica := map[netip.Addr]bool{}
	for k := range r.proofs {
		s := r.site.servers[k]
		hasOtherRole := s.isListed() && s.Standby && s.State == health.StateDown
		if hasOtherRole && r.turn.hadClientsIn(k.service) {
			isReplica[k.ip()] = true
		}
	}
	for k, p := range r.proofs {
		if isReplica[k.ip()] {
			replicas = append(replicas, p.server)
			delete(r.proofs, k)
		}
	}
	slices.SortFunc(replicas, compareServers)
	return replicas
}

func compareServers(a, b journal.Subject) int {
	return cmp.Or(cmp.Compare(a.Addr, b.Addr), cmp.Compare(a.Service, b.Service))
}

// EndUpdate returns the servers that must recover: those of the batch, and its replicas. Call it before the batch is
// resumed, so that no other roll can begin once the drains are gone.
func (r *Roll) EndUpdate(ctx context.Context) (expected, replicas []journal.Subject) {
	r.claim.needsRenewal = true
	r.updateClaim(ctx)
	return r.turn.expected, r.turn.replicas
}

// HasRecovered reports whether a server gets clients, or has been a healthy standby for a moment. From then on,
// [Roll.Lapse] watches it if it belongs to the batch.
func (r *Roll) HasRecovered(which journal.Subject) bool {
	k := keyOf(which)
	s := r.site.servers[k]
	if !s.isListed() || s.isUndecided() {
		delete(r.turn.idleSince, k)
		return false
	}
	idleTime := r.turn.measureIdleTime(s)
	hasRecovered := s.isBack() || s.isDecidedSpare() || idleTime >= standbyAfter
	if hasRecovered && r.turn.leaving[k] {
		r.proofs[k] = proof{server: s.subject(), wasServing: s.Serving, returned: s.Returned}
	}
	return hasRecovered
}

// measureIdleTime returns for how long a server has been seen healthy and without clients.
func (t turn) measureIdleTime(s server) time.Duration {
	if !s.isIdle() {
		delete(t.idleSince, s.key())
		return 0
	}
	since := cmp.Or(t.idleSince[s.key()], time.Now())
	t.idleSince[s.key()] = since
	return time.Since(since)
}

func (s server) isUp() bool { return s.State == health.StateUp && s.Suspect == nil && s.Mark == nil }

func (s server) isBack() bool {
	isUsed := s.Serving || s.service.Monitor
	return s.isUp() && isUsed
}

// isIdle reports whether the server is healthy, but is not meant to get clients.
func (s server) isIdle() bool {
	isConfirmedStandby := s.Standby && !s.Starting
	isWeightless := s.isUp() && s.Serves == 0
	return isConfirmedStandby || isWeightless
}

// isDecidedSpare reports whether the policy function is known to have left a server that is up without clients, so
// that there is no reason to wait for [standbyAfter].
func (s server) isDecidedSpare() bool {
	isDecided := s.service.View != nil && !s.isUndecided()
	return isDecided && s.isUp() && s.isIdle()
}

// isUndecided reports whether the policy function has yet to see the server's state. A status that was read from JSON
// does not tell.
func (s server) isUndecided() bool {
	view := s.service.View
	return view != nil && view.Assess(netip.MustParseAddrPort(s.Addr)).Undecided
}
