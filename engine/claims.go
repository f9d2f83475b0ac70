package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"luavs/engine/model"
	"luavs/engine/vrrp"
	"luavs/ipvs"
)

// claims say which loop is responsible for each service, so that loading a policy need not wait for
// the loops of all others. Only the goroutine of [Engine.Run] uses them.
type claims map[ipvs.ServiceKey]claim

// claim is the claim of one loop on a service.
type claim struct {
	owner    *policyLoop
	removing bool // owner no longer declares it, and may have removed it already
}

// conflict returns an error for each service or virtual address that two of the configs declare, or one of them
// and a policy that they do not replace.
func (cs claims) conflict(configs []model.Config) error {
	replaced := map[string]bool{}
	for _, c := range configs {
		replaced[c.Name] = true
	}
	errs := []error{Conflicts(configs...)}
	for _, c := range configs {
		for _, s := range c.Services {
			key := s.Spec.ServiceKey
			if claimed, taken := cs[key]; taken && !claimed.removing && !replaced[claimed.owner.name] {
				errs = append(errs, Conflict(c.Name, key, claimed.owner.name))
			}
		}
	}
	return errors.Join(errs...)
}

// ownedElsewhere returns the services of configs for which the loops of other policies are
// responsible.
func (cs claims) ownedElsewhere(configs []model.Config) map[*policyLoop][]ipvs.ServiceKey {
	found := map[*policyLoop][]ipvs.ServiceKey{}
	for _, c := range configs {
		for _, s := range c.Services {
			key := s.Spec.ServiceKey
			if claimed, taken := cs[key]; taken && claimed.owner.name != c.Name {
				found[claimed.owner] = append(found[claimed.owner], key)
			}
		}
	}
	return found
}

// removing returns the services that are not declared any more, and may still be in the kernel.
func (cs claims) removing() map[*policyLoop][]ipvs.ServiceKey {
	found := map[*policyLoop][]ipvs.ServiceKey{}
	for key, claimed := range cs {
		if claimed.removing {
			found[claimed.owner] = append(found[claimed.owner], key)
		}
	}
	return found
}

// declare notes which services a loop declares. Others that it declared before are being removed.
func (cs claims) declare(l *policyLoop, services []model.Service) {
	for _, key := range l.declares {
		if claimed := cs[key]; claimed.owner == l {
			cs[key] = claim{owner: l, removing: true}
		}
	}
	l.declares = make([]ipvs.ServiceKey, 0, len(services))
	for _, s := range services {
		cs[s.Spec.ServiceKey] = claim{owner: l}
		l.declares = append(l.declares, s.Spec.ServiceKey)
	}
}

// drop forgets the claims on services.
func (cs claims) drop(keys []ipvs.ServiceKey) {
	for _, key := range keys {
		delete(cs, key)
	}
}

// ErrConflict is part of the error about a service that another policy declares.
var ErrConflict = errors.New("declare it in one policy only")

// Conflicts returns an error for each service that two of the configs declare.
func Conflicts(configs ...model.Config) error {
	owner := map[ipvs.ServiceKey]string{}
	var found []error
	var vips []vrrp.Spec
	var sharing model.Config
	for _, c := range configs {
		found = append(found, ShareConflict(c, sharing))
		if c.Share != nil {
			sharing = c
		}
		found, vips = append(found, VIPConflict(c, vips)), append(vips, c.VIPs...)
		for _, s := range c.Services {
			key := s.Spec.ServiceKey
			if first, taken := owner[key]; taken && first != c.Name {
				found = append(found, Conflict(c.Name, key, first))
				continue
			}
			owner[key] = c.Name
		}
	}
	return errors.Join(found...)
}

// Conflict returns the error of a policy that declares a service which belongs
// to another one. It is one of [ErrConflict].
func Conflict(policy string, key ipvs.ServiceKey, owner string) error {
	return fmt.Errorf("%s: virtual server %v is already declared by policy %s; %w", policy, key, owner, ErrConflict)
}

// VIPConflict returns an error if the VIPs of a config cannot be active beside those of other policies.
func VIPConflict(c model.Config, others []vrrp.Spec) error {
	for _, vip := range c.VIPs {
		if err := vip.Conflict(slices.DeleteFunc(slices.Clone(others), func(o vrrp.Spec) bool { return o.Policy == c.Name })); err != nil {
			return fmt.Errorf("%s: %w; %w", c.Name, err, ErrConflict)
		}
	}
	return nil
}

// noLongerOwned returns which of some services the loop is not responsible for any more.
func (l *loop) noLongerOwned(ctx context.Context, keys []ipvs.ServiceKey) (removed []ipvs.ServiceKey, err error) {
	err = l.do(ctx, func() error {
		for _, key := range keys {
			if l.services.find(key) == nil {
				removed = append(removed, key)
			}
		}
		return nil
	})
	return removed, err
}
