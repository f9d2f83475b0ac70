package config

import (
	"errors"
	"fmt"
	"slices"

	"luavs/engine/ha/vrrp"
	"luavs/ipvs"
)

// ErrConflict is wrapped by the errors about something that two policies declare. Its text is only the advice with
// which those errors end, so it is never returned alone.
var ErrConflict = errors.New("declare it in one policy only")

// Conflicts returns an error for each service, VIP or share that two of the configs declare.
func Conflicts(configs ...Config) error {
	var (
		errs []error
		vips []vrrp.Spec
		// lastWithShare is the zero Config, which conflicts with nothing, until a config has declared a share.
		lastWithShare Config
	)
	owners := map[ipvs.ServiceKey]string{}
	for _, c := range configs {
		errs = append(errs, ShareConflict(c, lastWithShare))
		if c.Share != nil {
			lastWithShare = c
		}

		errs = append(errs, VIPConflict(c, vips))
		vips = append(vips, c.VIPs...)

		for _, s := range c.Services {
			key := s.Spec.ServiceKey
			if owner, taken := owners[key]; taken && owner != c.Name {
				errs = append(errs, Conflict(c.Name, key, owner))
				continue
			}
			owners[key] = c.Name
		}
	}
	return errors.Join(errs...)
}

// Conflict builds the error for a policy that declares a service of another policy; unlike [Conflicts], it checks
// nothing. The error wraps [ErrConflict].
func Conflict(policy string, key ipvs.ServiceKey, owner string) error {
	return fmt.Errorf("%s: virtual server %v is already declared by policy %s; %w", policy, key, owner, ErrConflict)
}

// VIPConflict returns an error if the VIPs of a config cannot be active together with those of other policies.
func VIPConflict(c Config, others []vrrp.Spec) error {
	others = slices.DeleteFunc(slices.Clone(others), func(vip vrrp.Spec) bool { return vip.Policy == c.Name })
	for _, vip := range c.VIPs {
		if err := vip.Conflict(others); err != nil {
			return fmt.Errorf("%s: %w; %w", c.Name, err, ErrConflict)
		}
	}
	return nil
}

// ShareConflict returns an error if two policies both call share.
func ShareConflict(c, other Config) error {
	if c.Share == nil || other.Share == nil || c.Name == other.Name {
		return nil
	}
	return fmt.Errorf("%s: share is already declared by policy %s, and applies to all; %w",
		c.Name, other.Name, ErrConflict)
}
