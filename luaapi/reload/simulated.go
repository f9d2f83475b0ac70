package reload

import (
	"context"
	"maps"
	"slices"
)

// SimulatedFiles are the files of a director in luavs test. Any goroutine may call their methods.
type SimulatedFiles interface {
	// Policies returns the texts of the policy files, by path.
	Policies() map[string][]byte

	// Override replaces a file in the directory of a policy, as in [regularfile.Folder.Override].
	Override(name string) (text []byte, isOverridden bool)
}

// Simulate makes files take the place of the set's paths. What they do not override comes from the disk, whoever owns it.
// Call it before Start.
func (s *Set) Simulate(files SimulatedFiles) { s.simulated = files }

// ReloadChanged does immediately what a set that watches its files does after a change, and returns the errors. The
// new versions of the requested files count as an operator's, so they may empty a virtual server.
func (s *Set) ReloadChanged(ctx context.Context, requested ...string) error {
	err := s.do(ctx, func(ctx context.Context) error {
		s.snapshot = nil
		s.requested = requested
		defer func() { s.requested = nil }()
		return s.reload(ctx, changedFiles)
	})
	return s.finishSlowLoads(ctx, err)
}

// Active returns the active policies of a simulated set by path, as they were when it was last idle. The caller must not
// change the map.
func (s *Set) Active() map[string]*Policy {
	if active := s.published.Load(); active != nil {
		return *active
	}
	return nil
}

func (s *Set) publishActive() {
	if s.simulated != nil {
		s.published.Store(new(maps.Clone(s.active)))
	}
}

// listFiles is [findFiles] for the paths of the set.
func (s *Set) listFiles() (files []string, failed map[string]error) {
	if s.simulated == nil {
		return findFiles(s.paths)
	}
	return slices.Sorted(maps.Keys(s.simulated.Policies())), map[string]error{}
}
