package reload

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"luavs/checks/check"
	"luavs/engine"
	"luavs/ipvs"
)

// A changePlan decides which changed files can become active together.
type changePlan struct {
	active map[string]engine.Config // active configurations, by file
	next   map[string]engine.Config // new configurations of changed files; zero for a removed file

	invalid map[string]error // files with a mistake, by path
	blocked map[string]error // files that must wait until those are fixed
}

// resolve removes the changes that cannot be made from next, and records the reason. The
// active configurations of these files stay.
func (c *changePlan) resolve() {
	for len(c.next) > 0 && (c.rejectConflicts() || c.rejectVIPConflicts() || c.rejectSecondShare() || c.blockOrphaning() || c.blockOrphanedVIPs()) {
	}
}

// rejectConflicts removes files that declare a service of another file. It reports whether
// it found any.
func (c *changePlan) rejectConflicts() (found bool) {
	owner := c.owners()
	wrong, waits := map[string]error{}, map[string]error{}
	for file, config := range c.next {
		if mistake, wait := c.checkOwners(file, config, owner); mistake != nil {
			wrong[file] = mistake
		} else if wait != nil {
			waits[file] = wait
		}
	}
	maps.Copy(c.invalid, wrong)
	maps.Copy(c.blocked, waits)
	maps.DeleteFunc(c.next, func(file string, _ engine.Config) bool { return wrong[file] != nil || waits[file] != nil })
	return len(wrong)+len(waits) > 0
}

// rejectLast removes the last file that has a mistake, and reports whether it found one.
func (c *changePlan) rejectLast(mistake func(next engine.Config) error) bool {
	for _, file := range slices.Backward(slices.Sorted(maps.Keys(c.next))) {
		if err := mistake(c.next[file]); err != nil {
			c.invalid[file] = err
			delete(c.next, file)
			return true
		}
	}
	return false
}

// checkOwners returns an error for each service of a file that belongs to another one. If
// that other file has a mistake, this is not a mistake but a reason to wait: the service may
// be moving here.
func (c *changePlan) checkOwners(file string, config engine.Config, owner map[ipvs.ServiceKey]string) (mistake, wait error) {
	for _, s := range config.Services {
		switch key, by := s.Spec.ServiceKey, owner[s.Spec.ServiceKey]; {
		case by == file:
		case c.invalid[by] != nil || c.blocked[by] != nil:
			wait = errors.Join(wait, fmt.Errorf("%s: virtual server %v is still declared by policy %s; waiting until that file is fixed", file, key, by))
		default:
			mistake = errors.Join(mistake, engine.Conflict(file, key, by))
		}
	}
	return mistake, wait
}

// blockOrphaning removes files that drop a service, if no other file declares it and some
// file has a mistake: the service may have moved there. It reports whether it found any.
func (c *changePlan) blockOrphaning() (found bool) {
	if len(c.invalid) == 0 {
		return false
	}
	owner := c.owners()
	for _, file := range slices.Sorted(maps.Keys(c.next)) {
		var lost []ipvs.ServiceKey
		for _, s := range c.active[file].Services {
			if key := s.Spec.ServiceKey; owner[key] == "" {
				lost = append(lost, key)
			}
		}
		if len(lost) > 0 {
			c.blocked[file] = c.orphanError(file, lost)
			delete(c.next, file)
			found = true
		}
	}
	return found
}

// orphanError returns the reason why a file that drops services must wait.
func (c *changePlan) orphanError(file string, lost []ipvs.ServiceKey) error {
	does := "no longer declares"
	if c.next[file].Name == "" {
		does = "was deleted and declared"
	}
	return fmt.Errorf("%s: %s virtual server %s, which may have moved to %s; waiting until that file is fixed or removed",
		file, does, check.ShortList(lost, 1, ", "), check.ShortList(slices.Sorted(maps.Keys(c.invalid)), 1, ", "))
}

// result returns the configurations if all of next becomes active.
func (c *changePlan) result() map[string]engine.Config {
	all := maps.Clone(c.active)
	maps.Copy(all, c.next)
	return all
}

// owners returns the file that each service belongs to if all of next becomes active. If
// several files declare a service, it belongs to the one that has it now, or else to the
// first.
func (c *changePlan) owners() map[ipvs.ServiceKey]string {
	has := map[ipvs.ServiceKey]string{}
	for file, config := range c.active {
		for _, s := range config.Services {
			has[s.Spec.ServiceKey] = file
		}
	}
	owner := map[ipvs.ServiceKey]string{}
	result := c.result()
	for _, file := range slices.Sorted(maps.Keys(result)) {
		for _, s := range result[file].Services {
			if key := s.Spec.ServiceKey; owner[key] == "" || has[key] == file {
				owner[key] = file
			}
		}
	}
	return owner
}
