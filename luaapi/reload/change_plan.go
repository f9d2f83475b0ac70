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

// A changePlan decides which changed files can become active together. It has no side effects. Its maps are indexed by
// path.
type changePlan struct {
	active map[string]config.Config

	// next has the new configurations of the changed files. That of a removed file is the zero value.
	next map[string]config.Config

	// invalid has the paths with errors, and blocked the files that must wait until those are fixed.
	invalid map[string]error
	blocked map[string]error

	// unedited has the files in next that have the code of their last good version.
	unedited map[string]bool
}

func newChangePlan() *changePlan {
	return &changePlan{
		active:  map[string]config.Config{},
		next:    map[string]config.Config{},
		invalid: map[string]error{},
		blocked: map[string]error{},

		unedited: map[string]bool{},
	}
}

// planRules move the changes that cannot be made from next to invalid or blocked. Earlier rules take precedence.
var planRules = []func(*changePlan){
	(*changePlan).rejectServiceConflicts,
	(*changePlan).rejectVIPConflict,
	(*changePlan).rejectSecondShare,
	(*changePlan).rejectJobWithoutOnce,
	(*changePlan).rejectFirstPeers,
	(*changePlan).blockDroppedServices,
	(*changePlan).blockDroppedVIP,
}

// resolve leaves only the changes in next that can be made. A file whose change is withdrawn keeps its active
// configuration, which may conflict with further changes, so the rules then begin again.
func (c *changePlan) resolve() {
	changes := len(c.next)
	if changes == 0 {
		return
	}
	for _, rule := range planRules {
		rule(c)
		if len(c.next) < changes {
			c.resolve()
			return
		}
	}
}

// result returns the configurations of all files, assuming that all of next becomes active.
func (c *changePlan) result() map[string]config.Config {
	all := maps.Clone(c.active)
	maps.Copy(all, c.next)
	return all
}

func (c *changePlan) reject(file string, reason error) {
	c.invalid[file] = reason
	delete(c.next, file)
}

func (c *changePlan) block(file string, reason error) {
	c.blocked[file] = reason
	delete(c.next, file)
}

// rejectLast rejects the last changed file, by name, for which validate fails. Of two files that conflict, the first
// can therefore become active.
func (c *changePlan) rejectLast(validate func(next config.Config) error) {
	files := slices.Sorted(maps.Keys(c.next))
	for _, file := range slices.Backward(files) {
		if err := validate(c.next[file]); err != nil {
			c.reject(file, err)
			return
		}
	}
}

// blockPossibleMove blocks a file because what it drops may have moved to an invalid file. The change is described as
// in "no longer declares X".
func (c *changePlan) blockPossibleMove(file, change string) {
	candidates := textfmt.ShortList(slices.Sorted(maps.Keys(c.invalid)), 1, ", ")
	c.block(file, fmt.Errorf("%s: %s, which may have moved to %s; waiting until that file is fixed or removed",
		file, change, candidates))
}

// failures returns the errors of the paths that are invalid or blocked.
func (c *changePlan) failures() map[string]error {
	all := maps.Clone(c.invalid)
	maps.Copy(all, c.blocked)
	return all
}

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

// rejectJobWithoutOnce rejects an edited file with a cron job that needs the option once. A last good version goes on
// without it, and keeps following its data.
func (c *changePlan) rejectJobWithoutOnce() {
	if !hasOtherDirectors(c.result()) {
		return
	}
	c.rejectLast(func(next config.Config) error {
		if c.unedited[next.Name] {
			return nil
		}
		return next.JobsWithoutOnce()
	})
}

// rejectFirstPeers rejects the file that would make the active job of another file need the option once. A last good
// version may lack it among several directors already, and then holds back no other file.
func (c *changePlan) rejectFirstPeers() {
	if hasOtherDirectors(c.active) {
		return
	}
	all := c.result()
	c.rejectLast(func(next config.Config) error {
		if !next.HasOtherDirectors() {
			return nil
		}
		var configs []config.Config
		for _, file := range slices.Sorted(maps.Keys(all)) {
			configs = append(configs, all[file])
		}
		return config.RequireOnce(configs...)
	})
}

func hasOtherDirectors(byFile map[string]config.Config) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(byFile)), config.Config.HasOtherDirectors)
}
