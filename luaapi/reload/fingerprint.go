package reload

import (
	"fmt"
	"maps"

	"luavs/internal/files/regularfile"
)

// A fingerprint has the checksum or the error of each path. It changes whenever a reload would find different files.
type fingerprint map[string]string

func (s *Set) fingerprintOf(found scan) fingerprint {
	byPath := fingerprint{}
	for path, err := range found.failed {
		byPath[path] = err.Error()
	}
	for file, src := range found.sources {
		byPath[file] = sumText(src.sum)
	}
	for _, file := range s.dependencies() {
		byPath[file.Path()] = sumText(file.Sum())
	}
	return byPath
}

func sumText(sum regularfile.Sum) string { return fmt.Sprintf("%x", sum) }

// dependencies returns the files that policies have read, including those that could not become active.
func (s *Set) dependencies() (files []regularfile.FolderFile) {
	for _, p := range s.active {
		files = append(files, p.Files()...)
	}
	for _, rejected := range s.rejected {
		files = append(files, rejected.files...)
	}
	for _, failed := range s.failed {
		files = append(files, failed.files...)
	}
	return files
}

// isReloadDue reports whether a postponed reload can be made, a rejected file should be tried again, or a file has
// changed.
func (s *Set) isReloadDue() bool {
	for file, p := range s.active {
		if p.owesReload() && !s.hasFailed(file) {
			return true
		}
	}
	if s.ignoresChanges {
		return false
	}
	for _, rejected := range s.rejected {
		if rejected.isDue() {
			return true
		}
	}
	return !maps.Equal(s.lastFingerprint, s.fingerprintOf(s.scan()))
}
