package reload

import (
	"fmt"
	"maps"
	"slices"

	"luavs/engine"
	"luavs/engine/model"
	"luavs/engine/vrrp"
)

// declareVIPs passes the vrrp declarations of the active policies on. This is one step for all files, so that a VIP
// stays up when its declaration moves to another file.
func (s *Set) declareVIPs() {
	if s.options.VIPs == nil {
		return
	}
	var all []vrrp.Spec
	for _, file := range slices.Sorted(maps.Keys(s.active)) {
		all = append(all, s.active[file].Config().VIPs...)
	}
	s.options.VIPs.Declare(all)
}

// vips returns the vrrp declarations of the plan's result.
func (c *changePlan) vips() (all []vrrp.Spec) {
	for _, config := range c.result() {
		all = append(all, config.VIPs...)
	}
	return all
}

// rejectVIPConflict rejects a file that declares a VIP of another one.
func (c *changePlan) rejectVIPConflict() {
	all := c.vips()
	c.rejectLast(func(next model.Config) error { return engine.VIPConflict(next, all) })
}

// blockDroppedVIP blocks a file that drops a VIP which may have moved to an invalid file.
func (c *changePlan) blockDroppedVIP() {
	if len(c.invalid) == 0 {
		return
	}
	all := c.vips()
	for file := range c.next {
		for _, vip := range c.active[file].VIPs {
			if !isAmong(vip, all) {
				c.blockPossibleMove(file, fmt.Sprintf("no longer declares %v", vip))
				return
			}
		}
	}
}

// isAmong reports whether one of the declarations takes the place of a VIP, so that the two could not exist together.
// Any two declarations with sync conflict, so that setting is ignored here.
func isAmong(vip vrrp.Spec, declarations []vrrp.Spec) bool {
	vip.Sync = ""
	return vip.Conflict(declarations) != nil
}
