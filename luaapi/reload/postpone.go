package reload

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"luavs/engine/journal"
)

// A reload that an operator asks for also replaces the policies that have not changed, because their top level may
// read something new. It first lets the work end that is running at the request.

// maxPostponement counts from the first request, so that further ones cannot put the reload off for ever.
const maxPostponement = 10 * time.Minute

// postponeBusy takes the policies out of the draft that would replace one of the same text whose work delays that.
func (s *Set) postponeBusy(d *draft, isRequested bool) {
	for file := range d.loaded {
		active := s.active[file]
		if active == nil || !active.isCurrent(d.texts[file]) || active.isOverdue() {
			continue
		}
		deadline := cmp.Or(active.reloadBy, time.Now().Add(maxPostponement))
		isFirst := active.reloadBy.IsZero()
		if isFirst || isRequested {
			active.DelayReload(deadline)
		}
		if !active.DelaysReload() {
			continue
		}
		active.reloadBy = deadline
		if isFirst {
			s.log.Info("policy is unchanged and has unfinished work; reloading it afterwards", "policy", file, "limit", maxPostponement)
			why := fmt.Sprintf("it is unchanged, and its running work may take up to %v to end", maxPostponement)
			s.engine.Journal().Add(file, journal.Subject{}, journal.Postponed, why, "")
		}
		delete(d.loaded, file)
	}
}

// owesReload reports whether a postponed reload can be made now.
func (p *Policy) owesReload() bool {
	return p.isOverdue() || !p.reloadBy.IsZero() && !p.DelaysReload()
}

// isOverdue reports whether the time for which a reload waits has run out.
func (p *Policy) isOverdue() bool { return !p.reloadBy.IsZero() && !time.Now().Before(p.reloadBy) }

// ReloadNow is like [Set.Reload], but cancels the running work of unchanged policies too.
func (s *Set) ReloadNow(ctx context.Context) error {
	return s.reloadAll(ctx, func(ctx context.Context) error {
		for _, p := range s.active {
			p.reloadBy = time.Now()
		}
		return s.reload(ctx, true)
	})
}

// Postponed returns the files whose reload waits for their running work, sorted.
func (s *Set) Postponed(ctx context.Context) ([]string, error) {
	var files []string
	err := s.do(ctx, func(context.Context) error {
		for file, p := range s.active {
			_, isRejected := s.failed[file]
			if !p.reloadBy.IsZero() && !isRejected {
				files = append(files, file)
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	slices.Sort(files)
	return files, nil
}
