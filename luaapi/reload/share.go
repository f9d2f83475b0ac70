package reload

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"luavs/engine/config"
)

// declareShare joins or leaves a group of directors, as the policies declare it once next is active. The flag --share
// overrides them.
func (s *Set) declareShare(ctx context.Context, next []config.Config) error {
	group := s.options.Group
	if group == nil {
		return nil
	}
	byFile := map[string]config.Config{}
	for _, config := range append(configsOf(s.active), next...) {
		byFile[config.Name] = config
	}
	spec := s.options.Share
	for _, config := range byFile {
		spec = cmp.Or(spec, config.Share)
	}

	group.Declare(ctx, spec)
	if spec == nil {
		// Without a group, the store and the engine stop replicating.
		group = nil
	}
	s.options.Store.Share(group, slices.Collect(maps.Keys(byFile)))
	return s.engine.UseGroup(ctx, group)
}

// rejectSecondShare rejects a file that begins to call share although another one does.
func (c *changePlan) rejectSecondShare() {
	all := c.result()
	c.rejectLast(func(next config.Config) error {
		beginsToShare := next.Share != nil && c.active[next.Name].Share == nil
		if !beginsToShare {
			return nil
		}
		for _, other := range all {
			if err := config.ShareConflict(next, other); err != nil {
				return err
			}
		}
		return nil
	})
}
