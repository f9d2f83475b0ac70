package work

import (
	"time"

	"luavs/engine/model"
)

// briefWork is how long a handler or the like is expected to take at most. One that takes longer is probably a loop.
const briefWork = time.Minute

// DelayReload makes the work that is running now delay a reload, until a deadline at the latest. Work that starts
// later never does, because a policy may always have some.
func (r *Registry) DelayReload(deadline time.Time) {
	defer r.lock().unlock()
	for item := range r.items {
		if until := patienceFor(item.work, deadline); item.isListed() && until.After(time.Now()) {
			item.work.DelaysReloadUntil = until
		}
	}
}

// patienceFor returns until when a reload waits for some work, or the zero time.
func patienceFor(w model.Work, deadline time.Time) time.Time {
	expectedEnd := w.Since.Add(briefWork)
	switch {
	case w.Pending, w.Kind == model.WorkTask: // tasks are how a policy writes endless loops
		return time.Time{}
	case w.Kind == model.WorkJob, w.Kind == model.WorkRemedy, deadline.Before(expectedEnd):
		return deadline
	}
	return expectedEnd
}

// DelaysReload reports whether a reload must still wait for some of the work of [Registry.DelayReload].
func (r *Registry) DelaysReload() bool {
	defer r.lock().unlock()
	for item := range r.items {
		if item.work.DelaysReloadUntil.After(time.Now()) {
			return true
		}
	}
	return false
}
