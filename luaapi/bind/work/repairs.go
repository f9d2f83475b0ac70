package work

import (
	"context"
	"time"
)

// A repair is stuck once a program without a written timeout has run for stuckAfter, as ssh does for a frozen machine.
// It then delays no other repair. A policy that expects its repairs to take longer says so with a timeout.

const stuckAfter = time.Minute

// WatchProgram makes the repair of a context count as stuck, unless stop is called in time. It ignores other work.
func WatchProgram(ctx context.Context) (stop func()) {
	run := runOf(ctx)
	if run == nil || run.Key.Kind != RemedyKey {
		return func() {}
	}
	timer := time.AfterFunc(stuckAfter, func() {
		defer run.first.registry.lock().unlock()
		run.isStuck = true
	})
	return func() { timer.Stop() }
}

// CountOldRepairs returns how many runs of a remedy earlier versions are finishing, without those that are stuck.
func (r *Registry) CountOldRepairs(remedy string) (count int) {
	old := r.oldRuns(func(k Key) bool { return k.Kind == RemedyKey && k.Of == remedy })
	defer r.lock().unlock()
	for _, i := range old {
		if !i.run.isStuck {
			count++
		}
	}
	return count
}

// IsStuck reports whether any version has a stuck run with a key.
func (r *Registry) IsStuck(key Key) bool {
	o := r.lock()
	defer o.unlock()
	stuck := o.find(func(i *Item) bool { return i.run != nil && i.run.first == i && i.run.Key == key && i.run.isStuck })
	return len(stuck) > 0
}
