package rolling

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"time"

	"luavs/engine/internal/commands"
	"luavs/engine/model"
	"luavs/engine/share"
	"luavs/ipvs"
)

// renewEvery is far below [commands.ClaimTime], because a daemon that restarts forgets the claim.
const renewEvery = time.Second

// A claim keeps other rolls out of the rolled virtual server; see [commands.Book.Claim]. The roll renews it only while
// it has no drain, so that a resume is all it takes to continue after a roll was killed at a server.
type claim struct {
	isMade       bool
	needsRenewal bool
	// renewed is zero while the claim depends on a drain.
	renewed time.Time
}

// Claim keeps other rolls out until [Roll.Close]. It fails if another roll has claimed a virtual server in which this
// one would drain, but not for other reasons, such as a daemon before 0.6.0, which knows no claims. Once it has
// succeeded, further calls do nothing.
func (r *Roll) Claim(ctx context.Context) error {
	if r.claim.isMade {
		return nil
	}
	if err := r.checkUnclaimed(ctx); err != nil {
		return err
	}
	err := r.sendClaim(ctx, commands.DoClaim, r.site.rolled.Service)
	if errors.Is(err, commands.ErrAnotherRoll) {
		return err
	}
	r.claim = claim{isMade: true, needsRenewal: true, renewed: time.Now()}
	return nil
}

// checkUnclaimed returns an error if another roll has claimed a virtual server in which this one would drain. To learn
// that from a refused drain would be too late: the drains before that one would have taken out a server that the other
// roll has updated, which stops that roll.
func (r *Roll) checkUnclaimed(ctx context.Context) error {
	for _, service := range servicesOf(r.queue) {
		err := r.sendClaim(ctx, commands.DoUnclaim, service)
		if errors.Is(err, commands.ErrAnotherRoll) {
			return err
		}
	}
	return nil
}

// Close lets other rolls begin.
func (r *Roll) Close(ctx context.Context) {
	if r.claim.isMade {
		r.changeClaim(ctx, commands.DoUnclaim)
	}
	r.claim = claim{}
}

func (r *Roll) updateClaim(ctx context.Context) {
	c := &r.claim
	switch {
	case c.needsRenewal && time.Since(c.renewed) >= renewEvery:
		c.renewed = time.Now()
		r.changeClaim(ctx, commands.DoClaim)
	case !c.needsRenewal && !c.renewed.IsZero():
		c.renewed = time.Time{}
		r.changeClaim(ctx, commands.DoUnclaim)
	}
}

// changeClaim ignores failures. A roll is safe without a claim: if another one gets ahead, it stops.
func (r *Roll) changeClaim(ctx context.Context, do commands.ClaimVerb) {
	_ = r.sendClaim(ctx, do, r.site.rolled.Service)
}

func (r *Roll) sendClaim(ctx context.Context, do commands.ClaimVerb, service string) error {
	if r.Order != nil {
		return r.Order(ctx, string(do), service)
	}
	controller := r.Policy.To.Load()
	if controller == nil {
		return model.ErrNotInForce
	}
	claiming, ok := (*controller).(claimingController)
	if !ok {
		return errors.ErrUnsupported
	}
	return claiming.Claim(ctx, r.site.services[service].View.Spec.ServiceKey, do, r.Owner)
}

// A claimingController is a [model.Controller] that takes claims, as the engine's does.
type claimingController interface {
	Claim(ctx context.Context, service ipvs.ServiceKey, do commands.ClaimVerb, owner model.Owner) error
}

// CheckAlone returns an error if another roll has drained a server of the rolled virtual server. The daemon refuses a
// drain for the same reason, but an older one does not, nor one that hears of the other roll later. The group is nil if
// the director shares nothing.
func (r *Roll) CheckAlone(group *share.Status) (err error) {
	check := func(m model.Mark, server string, ip netip.Addr) {
		if m.Owner != r.Owner {
			err = cmp.Or(err, commands.BlocksRolls(m, server, ip, group))
		}
	}
	for _, s := range serversIn(r.site.rolled) {
		for _, m := range s.marks() {
			check(m, s.String(), s.ip())
		}
	}
	for _, a := range r.site.rolled.Absent {
		check(a.Mark, a.Name, a.Addr.Addr())
	}
	return err
}
