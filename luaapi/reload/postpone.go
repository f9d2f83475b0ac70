package reload

import (
	"cmp"
	"fmt"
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
		if active == nil || !active.isCurrent(d.texts[file]) {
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
func (p *Policy) owesReload() bool { return !p.reloadBy.IsZero() && !p.DelaysReload() }
