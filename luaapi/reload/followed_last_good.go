package reload

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"
)

// followWithLastGood gives new values of data.follow to the active versions of the files that a draft cannot apply. If
// a version cannot take them either, the error of its file says so.
func (s *Set) followWithLastGood(ctx context.Context, d *draft) {
	for _, file := range slices.Sorted(maps.Keys(s.active)) {
		path, hasFailed := s.failedPathOf(d, file)
		if !hasFailed {
			continue
		}
		active := s.active[file]
		src := active.src
		src.followed = s.inbox.latest(file, src.followed)
		if active.src.followed.Current(src.followed) {
			active.refusedValues = nil
			continue
		}

		stopped := fmt.Errorf("%s: updates from data.follow have stopped, because the latest document cannot be applied", file)
		if active.hasTextOf(d.sources[file]) {
			// The draft has tried the same version with these values, and has the reason.
			d.failed[path] = errors.Join(d.failed[path], stopped)
			continue
		}
		s.tryValues(ctx, d, src)
		if refused := active.refusedValues; refused != nil {
			d.failed[path] = errors.Join(d.failed[path], stopped, refused.err)
		}
	}
}

// failedPathOf returns the path whose error keeps a file from being applied: its own, or that of its directory. A file
// that is still loading has failed only if its last attempt has.
func (s *Set) failedPathOf(d *draft, file string) (path string, hasFailed bool) {
	err := d.failed[file]
	if err == nil {
		directory := filepath.Dir(file)
		return directory, d.failed[directory] != nil && !d.has(file)
	}
	hasFailedBefore := s.hasFailed(file) && !s.failed[file].isSlow
	return file, !isSlow(err) || hasFailedBefore
}

// hasTextOf is like [Policy.isCurrent], but ignores the values of data.follow.
func (p *Policy) hasTextOf(current source) bool {
	current.followed = p.src.followed
	return p.isCurrent(current)
}

// tryValues loads an active version with new values. It adds the result to the draft, or sets refusedValues. Refused
// values are retried as rarely as a rejected file.
func (s *Set) tryValues(ctx context.Context, d *draft, src source) {
	active := s.active[src.path]
	if src.files == nil {
		// The load would take the required files from the disk, and so apply a part of the rejected edit.
		err := fmt.Errorf("%s: the files of the last good version were too large to keep", src.path)
		active.refusedValues = &rejectedFile{err: err}
		return
	}
	if refused := active.refusedValues; refused.hasValuesOf(src) && !refused.isDue() {
		return
	}

	src.credentials = s.credentialsFor(src)
	load := s.loads.start(ctx, src)
	p, err := s.loads.get(ctx, src)
	if isSlow(err) {
		return
	}
	if !load.src.followed.Current(src.followed) {
		// Newer values have arrived during a slow load.
		s.loads.ready.raise()
	}
	if err == nil {
		d.opened = append(d.opened, p)
		err = s.checkUpdate(d, p)
	}
	if err != nil {
		active.refusedValues = &rejectedFile{followed: load.src.followed, err: err, at: time.Now()}
		return
	}
	active.refusedValues = nil
	d.lastGood[src.path] = p
}

// checkUpdate returns an error if a policy conflicts with the result of a draft, or drops what may have moved into a
// rejected file.
func (s *Set) checkUpdate(d *draft, p *Policy) error {
	file := p.src.path
	plan := newChangePlan()
	plan.active = s.planChanges(d).result()
	maps.Copy(plan.invalid, d.failed)
	plan.next[file] = p.Config()
	plan.unedited[file] = true
	plan.resolve()
	if len(plan.next) > 0 {
		return nil
	}
	return plan.failures()[file]
}
