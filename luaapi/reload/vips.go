package reload

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"luavs/engine/config"
	"luavs/engine/ha/vrrp"
)

// A VIP belongs to one file. The VIPs of all files are declared in one step, and their tracked checks keep their states.

// declareVIPs passes the vrrp declarations of the active policies on. This is one step for all files, so that a VIP
// stays up when its declaration moves to another file.
func (s *Set) declareVIPs() {
	if s.options.VIPs == nil {
		return
	}
	specs := vipsOf(s.active)
	var followers []vrrp.Spec
	for _, p := range s.active {
		if follower, follows := p.Follower(specs); follows {
			followers = append(followers, follower)
		}
	}
	s.options.VIPs.Declare(specs, followers...)
}

// withdrawVIPs gives up the VIPs that a draft deletes. Their handlers of the event backup may be deleted with them, so
// those run before the policies are replaced, and get as long as the handlers of the event stop.
func (s *Set) withdrawVIPs(ctx context.Context, d *draft) {
	if s.options.VIPs == nil {
		return
	}
	policies := maps.Clone(s.active)
	for _, file := range d.removed {
		delete(policies, file)
	}
	for _, p := range d.nextPolicies() {
		policies[p.src.path] = p
	}

	ctx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	for _, vip := range s.options.VIPs.Withdraw(vipsOf(policies)) {
		for _, p := range s.active {
			p.work().AwaitVIP(ctx, vip.Name)
		}
	}
}

func vipsOf(policies map[string]*Policy) (all []vrrp.Spec) {
	for _, file := range slices.Sorted(maps.Keys(policies)) {
		all = append(all, policies[file].Config().VIPs...)
	}
	return all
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
	c.rejectLast(func(next config.Config) error { return config.VIPConflict(next, all) })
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

// A trackKey identifies a check that a vrrp tracks, in whichever file it is declared.
type trackKey struct {
	vrrp, name      string
	isWeightAdvised bool
}

func trackKeyOf(t config.Track) trackKey {
	return trackKey{vrrp: t.Of, name: t.Server.Name, isWeightAdvised: t.WeightAdvised}
}

// passOnTracks lets the tracks of new policies start from the state that they have in the active ones. The engine does
// that within one file; this covers a vrrp that moves to another.
func (s *Set) passOnTracks(d *draft) {
	states := map[trackKey]*config.TrackState{}
	for _, p := range s.active {
		for _, track := range p.Config().Tracks {
			states[trackKeyOf(track)] = track.State
		}
	}
	for _, p := range d.loaded {
		for _, track := range p.Config().Tracks {
			if previous := states[trackKeyOf(track)]; previous != nil {
				track.State.Set(previous.Get())
			}
		}
	}
}
