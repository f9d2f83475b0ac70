package reload

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"luavs/engine/config"
	"luavs/internal/textfmt"
	"luavs/ipvs"
)

// This file has the rules of a [changePlan] for virtual servers.

// serviceOwners says which file each service belongs to.
type serviceOwners map[ipvs.ServiceKey]string

// owners returns the owners in the plan's result. If several files declare a service, it belongs to the one that has it
// now, or else to the first by name.
func (c *changePlan) owners() serviceOwners {
	current := serviceOwners{}
	for file, config := range c.active {
		for _, service := range config.Services {
			current[service.Spec.ServiceKey] = file
		}
	}

	owners := serviceOwners{}
	result := c.result()
	for _, file := range slices.Sorted(maps.Keys(result)) {
		for _, service := range result[file].Services {
			key := service.Spec.ServiceKey
			if owners[key] == "" || current[key] == file {
				owners[key] = file
			}
		}
	}
	return owners
}

// rejectServiceConflicts rejects or blocks the files that declare a service of another file. It examines all files
// before it withdraws any, so that their order does not matter.
func (c *changePlan) rejectServiceConflicts() {
	owners := c.owners()
	conflicts := map[string]error{}
	waits := map[string]error{}
	for file := range c.next {
		conflict, wait := c.checkOwners(file, owners)
		if conflict != nil {
			conflicts[file] = conflict
		} else if wait != nil {
			waits[file] = wait
		}
	}

	for file, reason := range conflicts {
		c.reject(file, reason)
	}
	for file, reason := range waits {
		c.block(file, reason)
	}
}

// checkOwners returns an error for each service of a changed file that belongs to another one. If the change of that
// owner has failed, this is only a reason to wait, because the service may be moving here.
func (c *changePlan) checkOwners(file string, owners serviceOwners) (conflict, wait error) {
	for _, service := range c.next[file].Services {
		key := service.Spec.ServiceKey
		owner := owners[key]
		if owner == file {
			continue
		}
		if c.invalid[owner] == nil && c.blocked[owner] == nil {
			conflict = errors.Join(conflict, config.Conflict(file, key, owner))
			continue
		}
		reason := fmt.Errorf("%s: virtual server %v is still declared by policy %s; waiting until that file is fixed",
			file, key, owner)
		wait = errors.Join(wait, reason)
	}
	return conflict, wait
}

// blockDroppedServices blocks the files that drop a service which may have moved to an invalid file.
func (c *changePlan) blockDroppedServices() {
	if len(c.invalid) == 0 {
		return
	}
	owners := c.owners()
	for file, next := range c.next {
		dropped := owners.unowned(c.active[file])
		if len(dropped) == 0 {
			continue
		}
		change := "no longer declares"
		if next.Name == "" {
			change = "was deleted and declared"
		}
		c.blockPossibleMove(file, change+" virtual server "+textfmt.ShortList(dropped, 1, ", "))
	}
}

// unowned returns the services of a configuration that belong to no file.
func (o serviceOwners) unowned(config config.Config) (keys []ipvs.ServiceKey) {
	for _, service := range config.Services {
		if key := service.Spec.ServiceKey; o[key] == "" {
			keys = append(keys, key)
		}
	}
	return keys
}
