package reload

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"luavs/luaapi/beside"
	"luavs/luaapi/trust"
)

// watchedPaths returns the paths of the policies and of the files that they read.
func (s *Set) watchedPaths() []string {
	if s.ignoresChanges {
		return nil
	}
	paths := slices.Clone(s.paths)
	for file := range s.active {
		paths = append(paths, file)
	}
	for _, f := range s.filesBeside() {
		paths = append(paths, f.Path())
	}
	return paths
}

// filesBeside returns the files that active and rejected policies have read.
func (s *Set) filesBeside() (files []beside.File) {
	for _, p := range s.active {
		files = append(files, p.Files()...)
	}
	for _, r := range s.rejected {
		files = append(files, r.files...)
	}
	return files
}

// A scan has the policy files as they were at one moment.
type scan struct {
	files  []string          // that exist, sorted
	texts  map[string]source // by file
	failed map[string]error  // by path
}

// mayHave reports whether a file exists, or is in a path that cannot be read, such as a directory that is not mounted.
func (s scan) mayHave(file string) bool {
	return containsFile(s.files, file) || s.failed[file] != nil || s.failed[filepath.Dir(file)] != nil
}

// scan returns the policy files with the latest values of data.follow.
func (s *Set) scan() scan {
	found := s.readFiles()
	for file, src := range found.texts {
		src.followed = s.inbox.latest(file, s.lastGood[file].followed)
		found.texts[file] = src
	}
	return found
}

func (s *Set) readFiles() scan {
	if s.snapshot != nil {
		return s.snapshot.clone()
	}
	files, failed := findFiles(s.paths)
	texts := make(map[string]source, len(files))
	for _, file := range files {
		if src, err := read(file, trust.Opened); err == nil {
			texts[file] = src
		} else {
			failed[file] = err
		}
	}
	return scan{files, texts, failed}
}

// fingerprint describes the current state of the files by path. It differs if a reload would
// see any change.
func (s *Set) fingerprint(found scan) map[string]string {
	seen := map[string]string{}
	for path, err := range found.failed {
		seen[path] = err.Error()
	}
	for file, src := range found.texts {
		seen[file] = fmt.Sprintf("%x", src.sum)
	}
	for _, f := range s.filesBeside() {
		seen[f.Path()] = fmt.Sprintf("%x", f.Sum())
	}
	return seen
}

// stale reports whether a reload is due: a postponed one can be made, a file has changed, or a rejected one
// should be tried again.
func (s *Set) stale() bool {
	for _, p := range s.active {
		if p.owesReload() && s.failed[p.src.path].text == "" {
			return true
		}
	}
	if s.ignoresChanges {
		return false
	}
	for _, r := range s.rejected {
		if r.isDue() {
			return true
		}
	}
	return !maps.Equal(s.lastFingerprint, s.fingerprint(s.scan()))
}
