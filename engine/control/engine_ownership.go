package control

import (
	"context"
	"errors"

	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/ipvs"
)

// serviceOwners records which policy's loop is responsible for each service, so that loading one policy need not query
// the loops of all others. Only the goroutine of [Engine.Run] uses it.
type serviceOwners map[ipvs.ServiceKey]ownership

// An ownership is the responsibility of one loop for a service.
type ownership struct {
	owner *policyLoop
	// removing is true if the owner no longer declares the service. It may have removed the service already.
	removing bool
}

// checkAvailable returns an error if the configs cannot be loaded together. That is the case if they conflict with each
// other (see [config.Conflicts]), or if one declares a service of a running policy that is not among the configs.
func (owners serviceOwners) checkAvailable(configs []config.Config) error {
	replaced := map[string]bool{}
	for _, c := range configs {
		replaced[c.Name] = true
	}
	errs := []error{config.Conflicts(configs...)}
	for _, c := range configs {
		for _, s := range c.Services {
			key := s.Spec.ServiceKey
			owned, isOwned := owners[key]
			if isOwned && !owned.removing && !replaced[owned.owner.name] {
				errs = append(errs, config.Conflict(c.Name, key, owned.owner.name))
			}
		}
	}
	return errors.Join(errs...)
}

// ownedElsewhere returns the services that the configs declare and another policy's loop is responsible for, by loop.
func (owners serviceOwners) ownedElsewhere(configs []config.Config) map[*policyLoop][]ipvs.ServiceKey {
	found := map[*policyLoop][]ipvs.ServiceKey{}
	for _, c := range configs {
		for _, s := range c.Services {
			key := s.Spec.ServiceKey
			if owned, taken := owners[key]; taken && owned.owner.name != c.Name {
				found[owned.owner] = append(found[owned.owner], key)
			}
		}
	}
	return found
}

// removing returns the services that are no longer declared and may still be in the kernel, by loop.
func (owners serviceOwners) removing() map[*policyLoop][]ipvs.ServiceKey {
	found := map[*policyLoop][]ipvs.ServiceKey{}
	for key, owned := range owners {
		if owned.removing {
			found[owned.owner] = append(found[owned.owner], key)
		}
	}
	return found
}

// declare records the services that a loop declares now. Those that it no longer declares count as being removed.
func (owners serviceOwners) declare(l *policyLoop, services []model.Service) {
	for _, key := range l.declares {
		if owned := owners[key]; owned.owner == l {
			owners[key] = ownership{owner: l, removing: true}
		}
	}
	l.declares = make([]ipvs.ServiceKey, 0, len(services))
	for _, s := range services {
		owners[s.Spec.ServiceKey] = ownership{owner: l}
		l.declares = append(l.declares, s.Spec.ServiceKey)
	}
}

// drop forgets the owners of services.
func (owners serviceOwners) drop(keys []ipvs.ServiceKey) {
	for _, key := range keys {
		delete(owners, key)
	}
}

// noLongerOwned returns those of the keys whose services the loop has finished removing or has handed over.
func (l *loop) noLongerOwned(ctx context.Context, keys []ipvs.ServiceKey) (gone []ipvs.ServiceKey, err error) {
	err = l.callBeforeCycle(ctx, func() {
		gone = filter(keys, func(key ipvs.ServiceKey) bool { return l.services.find(key) == nil })
	})
	return gone, err
}
