package rollout

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/engine/pool/override"
)

// renewEvery is far below [override.LeaseTime], because a daemon that restarts forgets the lease.
const renewEvery = time.Second

// A lease keeps other rolls out of the rolled virtual server; see package override. The roll renews it only while it
// has no drain, so that a resume is all it takes to continue after a roll was killed at a server.
type lease struct {
	isHeld       bool
	needsRenewal bool
	// renewed is zero while the lease depends on a drain.
	renewed time.Time
}

// Claim acquires the lease, which keeps other rolls out until [Roll.Close]. It fails if another roll has one where this
// one would drain, but not for other reasons, because a roll is safe without a lease. Once it has succeeded, further
// calls do nothing.
func (r *Roll) Claim(ctx context.Context) error {
	if r.lease.isHeld {
		return nil
	}
	// Releasing a lease that the roll does not have only tests for that of another roll. A refused drain would show
	// that too late: the earlier drains could have taken out a server that the other roll has updated, which stops it.
	for _, service := range servicesOf(r.queue) {
		err := r.send(ctx, override.DoRelease, service)
		if errors.Is(err, override.ErrAnotherRoll) {
			return err
		}
	}
	err := r.send(ctx, override.DoAcquire, r.snapshot.rolled.Service)
	if errors.Is(err, override.ErrAnotherRoll) {
		return err
	}
	r.lease = lease{isHeld: true, needsRenewal: true, renewed: time.Now()}
	return nil
}

// Close lets other rolls begin.
func (r *Roll) Close(ctx context.Context) {
	if r.lease.isHeld {
		r.changeLease(ctx, override.DoRelease)
	}
	r.lease = lease{}
}

func (r *Roll) updateLease(ctx context.Context) {
	l := &r.lease
	switch {
	case l.needsRenewal && time.Since(l.renewed) >= renewEvery:
		l.renewed = time.Now()
		r.changeLease(ctx, override.DoAcquire)
	case !l.needsRenewal && !l.renewed.IsZero():
		l.renewed = time.Time{}
		r.changeLease(ctx, override.DoRelease)
	}
}

// changeLease ignores failures. A roll is safe without a lease: if another one gets ahead, it stops.
func (r *Roll) changeLease(ctx context.Context, do override.LeaseVerb) {
	_ = r.send(ctx, do, r.snapshot.rolled.Service)
}

func (r *Roll) send(ctx context.Context, do override.LeaseVerb, service string) error {
	switch {
	case r.SendCommand != nil:
		return r.SendCommand(ctx, string(do), service)
	case r.loop == nil:
		return r.noLoop()
	}
	return r.loop.Lease(ctx, r.snapshot.services[service].View.Spec.ServiceKey, do, r.Owner)
}

// CheckAlone returns an error if another roll has drained a server of the rolled virtual server. The daemon refuses a
// drain for the same reason, unless it hears of the other roll only later. The group is nil if the director shares
// nothing.
func (r *Roll) CheckAlone(group *cluster.Status) (err error) {
	check := func(m model.AdminState, server string, ip netip.Addr) {
		if m.Owner != r.Owner {
			err = cmp.Or(err, override.BlocksRolls(m, server, ip, group))
		}
	}
	for _, s := range serversIn(r.snapshot.rolled) {
		for _, m := range s.AdminStates() {
			check(m, s.String(), s.ip())
		}
	}
	for _, a := range r.snapshot.rolled.Absent {
		check(a.AdminState, a.Name, a.Addr.Addr())
	}
	return err
}
