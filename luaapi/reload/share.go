package reload

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"luavs/engine"
)

// declareShare makes the daemon share what its policies will say once next is active. It comes before that,
// so that they start from the orders and values of the other directors.
func (s *Set) declareShare(ctx context.Context, next ...engine.Config) error {
	group, spec := s.options.Group, s.options.Share
	if group == nil {
		return nil
	}
	all := map[string]engine.Config{}
	for _, c := range append(configs(s.active), next...) {
		all[c.Name] = c
	}
	for _, c := range all {
		spec = cmp.Or(spec, c.Share)
	}
	group.Declare(ctx, spec)
	if spec == nil {
		group = nil
	}
	s.options.Store.Share(group, slices.Collect(maps.Keys(all)))
	return s.engine.UseGroup(ctx, group)
}

// activate makes configs active.
func (s *Set) activate(ctx context.Context, next ...engine.Config) error {
	if err := s.declareShare(ctx, next...); err != nil {
		return err
	}
	return s.engine.Load(ctx, next...)
}

// rejectSecondShare removes a file that begins to call share beside another one, and reports whether it found
// one.
func (c *changePlan) rejectSecondShare() bool {
	all := c.result()
	return c.rejectLast(func(next engine.Config) (err error) {
		if next.Share != nil && c.active[next.Name].Share == nil {
			for _, other := range all {
				err = cmp.Or(err, engine.ShareConflict(next, other))
			}
		}
		return err
	})
}
