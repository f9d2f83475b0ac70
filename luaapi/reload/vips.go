package reload

import (
	"fmt"
	"maps"
	"slices"

	"luavs/checks/check"
	"luavs/engine"
	"luavs/engine/vrrp"
)

// declareVIPs makes the virtual addresses follow the active policies. It is one step for all files, so an
// address stays when its declaration moves to another one.
func (s *Set) declareVIPs() {
	var all []vrrp.Spec
	for _, file := range slices.Sorted(maps.Keys(s.active)) {
		all = append(all, s.active[file].Config().VIPs...)
	}
	if s.options.VIPs != nil {
		s.options.VIPs.Declare(all)
	}
}

// vips returns the virtual addresses if all of next becomes active.
func (c *changePlan) vips() (all []vrrp.Spec) {
	for _, config := range c.result() {
		all = append(all, config.VIPs...)
	}
	return all
}

// rejectVIPConflicts removes a file that declares a virtual address of another one, and reports whether it
// found one.
func (c *changePlan) rejectVIPConflicts() bool {
	all := c.vips()
	return c.rejectLast(func(next engine.Config) error { return engine.VIPConflict(next, all) })
}

// blockOrphanedVIPs does for virtual addresses what blockOrphaning does for services.
func (c *changePlan) blockOrphanedVIPs() bool {
	if len(c.invalid) == 0 {
		return false
	}
	all := c.vips()
	for file := range c.next {
		for _, vip := range c.active[file].VIPs {
			vip.Sync = ""
			if vip.Conflict(all) == nil {
				c.blocked[file] = fmt.Errorf("%s: no longer declares %v, which may have moved to %s; waiting until that file is fixed or removed",
					file, vip, check.ShortList(slices.Sorted(maps.Keys(c.invalid)), 1, ", "))
				delete(c.next, file)
				return true
			}
		}
	}
	return false
}
