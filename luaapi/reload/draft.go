package reload

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"luavs/internal/files/ownership"
)

// A scope says which files a reload loads.
type scope int

const (
	changedFiles scope = iota

	// allFiles is the scope of a reload that an operator has requested.
	allFiles

	// unattended is the scope of a start and of an upgrade. It also loads all files, but does not confirm that a list
	// of servers was emptied on purpose.
	unattended
)

// A draft is one reload in progress: the files as they were at one moment, and the policies that are not active yet.
// Each step adds the files that it cannot apply to the failures of the scan.
type draft struct {
	scan
	scope scope

	// removed lists the active files that no longer exist, sorted, and then those of [Set.loadMerged].
	removed []string

	// loaded has the new versions, by file. lastGood has the saved versions of files that have no active one, and
	// the active versions that get new values of data.follow in place of a rejected edit.
	loaded   map[string]*Policy
	lastGood map[string]*Policy

	// awaitsMerge is true if a slow load has yet to show whether a deleted file keeps its services. See [Set.loadMerged].
	awaitsMerge bool

	// opened lists the policies that must be closed after the reload, unless they are active then.
	opened []*Policy

	// slowLoads has the slow loads that have succeeded, and whose inputs have not changed since.
	slowLoads []*runningLoad
}

// newDraft reads the policy files, and finds the active ones that were removed.
func (s *Set) newDraft(which scope) *draft {
	if which != changedFiles {
		s.snapshot = nil
	}
	d := &draft{scan: s.scan(), scope: which, loaded: map[string]*Policy{}, lastGood: map[string]*Policy{}}
	s.lastFingerprint = s.fingerprintOf(d.scan)
	s.findRemoved(d)
	maps.DeleteFunc(s.rejected, func(file string, _ *rejectedFile) bool { return !d.has(file) })
	return d
}

// findRemoved fills in d.removed. A file that another user could have deleted fails instead, and so stays active.
func (s *Set) findRemoved(d *draft) {
	for file := range s.active {
		if d.mayHave(file) {
			continue
		}
		if err := ownership.Check(filepath.Dir(file)); err != nil {
			d.failed[file] = fmt.Errorf("policy %s: the file is missing, but %w", file, err)
			continue
		}
		d.removed = append(d.removed, file)
	}
	slices.Sort(d.removed)
}

// selectSources returns the files that must be loaded. One whose rejection still stands fails without a load.
func (s *Set) selectSources(d *draft) (selected []source) {
	isAutomatic := d.scope == changedFiles
	for _, file := range d.files {
		src, wasRead := d.sources[file]
		if !wasRead {
			continue
		}

		// Even the active text can be rejected, for example if its certificate has changed.
		rejected := s.rejected[file]
		isRejected := rejected.isUnchanged(src)
		awaitsRetry := isAutomatic && isRejected && !rejected.isDue()

		// The snapshot lacks the files that a rejected policy reads, so a retry would take them from the disk.
		awaitsRequest := s.snapshot != nil && rejected.hasValuesOf(src)

		switch {
		case awaitsRetry, awaitsRequest:
			d.failed[file] = rejected.err
		case isAutomatic && !isRejected && s.isUpToDate(src):
			delete(s.rejected, file)
		default:
			src.credentials = s.credentialsFor(src)
			selected = append(selected, src)
		}
	}
	return selected
}

// isUpToDate reports whether a version is already active, and no reload of it is due that was postponed or is slow.
func (s *Set) isUpToDate(src source) bool {
	if s.loads.isRequested(src) {
		return false
	}
	active := s.active[src.path]
	return active != nil && active.isCurrent(src) && !active.owesReload()
}

// nextPolicies returns the policies to activate, sorted by file: the new version, or else the last good one.
func (d *draft) nextPolicies() (next []*Policy) {
	byFile := maps.Clone(d.lastGood)
	for file, p := range d.loaded {
		if d.failed[file] == nil {
			byFile[file] = p
		}
	}
	for _, file := range slices.Sorted(maps.Keys(byFile)) {
		next = append(next, byFile[file])
	}
	return next
}

// err returns the errors of all paths, sorted by path.
func (d *draft) err() error {
	var all []error
	for _, path := range slices.Sorted(maps.Keys(d.failed)) {
		all = append(all, d.failed[path])
	}
	return errors.Join(all...)
}
