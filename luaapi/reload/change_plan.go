package reload

import (
	"fmt"
	"maps"
	"slices"

	"luavs/engine/config"
	"luavs/internal/textfmt"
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
