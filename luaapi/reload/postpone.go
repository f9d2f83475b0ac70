package reload

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"luavs/engine/model/history"
)

// A requested reload also replaces the policies that have not changed, because their top level may read something new.
// That is not urgent, so it is postponed until the work that is running at the request has finished.

// maxPostponement counts from the first request, so that further ones cannot put the reload off for ever.
const maxPostponement = 10 * time.Minute

// postponeBusy takes the policies out of the draft that would replace an unchanged one with unfinished work.
func (s *Set) postponeBusy(d *draft) {
	for file := range d.loaded {
		active := s.active[file]
		isUnchanged := active != nil && active.isCurrent(d.sources[file])
		if !isUnchanged || active.isOverdue() {
			continue
		}

		// Each request adds the work that is running at its time to what the reload waits for.
		deadline := cmp.Or(active.reloadDeadline, time.Now().Add(maxPostponement))
		if !active.isPostponed() || d.scope != changedFiles {
			active.DelayReload(deadline)
		}
		if !active.DelaysReload() {
			continue
		}

		if !active.isPostponed() {
			s.logPostponement(file)
		}
		active.reloadDeadline = deadline
		delete(d.loaded, file)
	}
}

func (s *Set) logPostponement(file string) {
	s.log.Info("policy is unchanged and has unfinished work; reloading it afterwards",
		"policy", file, "limit", maxPostponement)
	reason := fmt.Sprintf("it is unchanged, and its running work may take up to %v to end", maxPostponement)
	s.engine.History().Add(file, history.Subject{}, history.Postponed, reason, "")
}

// isPostponed reports whether a reload of the policy was requested and has not been made.
func (p *Policy) isPostponed() bool { return !p.reloadDeadline.IsZero() }

// isOverdue reports whether a postponed reload has reached its deadline.
func (p *Policy) isOverdue() bool { return p.isPostponed() && !time.Now().Before(p.reloadDeadline) }

// owesReload reports whether a postponed reload can be made now.
func (p *Policy) owesReload() bool {
	if !p.isPostponed() {
		return false
	}
	return p.isOverdue() || !p.DelaysReload()
}

// Postponed returns the files whose reload waits for their running work, sorted.
func (s *Set) Postponed(ctx context.Context) ([]string, error) {
	var files []string
	err := s.do(ctx, func(context.Context) error {
		for file, p := range s.active {
			if p.isPostponed() && !s.hasFailed(file) {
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
