package joblib

import (
	"slices"
	"sync"

	"luavs/luaapi/bind/work"
)

// A watchList has the calls of file.watch in one version of a policy.
type watchList struct {
	// mu guards the list once the policy has loaded, because a reload must not wait for the VM lock.
	mu  sync.Mutex
	all []*fileWatcher

	// inherited has the states that the watchers of the previous version have last seen, by path.
	inherited map[string][]string
}

// ContinueWatches lets each file.watch of the top level or of set-up code start from what its predecessors have last
// seen, so that a reload hides no change. It needs no VM lock.
func (s *Scheduler) ContinueWatches(previous *Scheduler) {
	seen := previous.watches.lastStates()
	s.watches.mu.Lock()
	defer s.watches.mu.Unlock()
	s.watches.inherited = seen
	for _, w := range s.watches.all {
		s.watches.passOnTo(w)
	}
}

// add lists a watcher that is created after the load. That of a job or an ordinary handler inherits nothing, because it
// may begin much later, and waits for the next change.
func (l *watchList) add(w *fileWatcher, creator work.Parent) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.dropCanceled()
	l.all = append(l.all, w)
	if !creator.IsInRun() {
		l.passOnTo(w)
	}
}

func (l *watchList) lastStates() map[string][]string {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.dropCanceled()
	seen := map[string][]string{}
	for _, w := range l.all {
		seen[w.job.file] = append(seen[w.job.file], w.lastState())
	}
	return seen
}

func (l *watchList) passOnTo(w *fileWatcher) {
	for _, state := range l.inherited[w.job.file] {
		w.inherit(state)
	}
}

// dropCanceled also forgets what those watchers have inherited, so that a later watch of the file begins anew.
func (l *watchList) dropCanceled() {
	l.all = slices.DeleteFunc(l.all, func(w *fileWatcher) bool {
		isCanceled := w.job.canceled.Load()
		if isCanceled {
			delete(l.inherited, w.job.file)
		}
		return isCanceled
	})
}
