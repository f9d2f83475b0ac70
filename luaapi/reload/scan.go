package reload

import (
	"maps"
	"path/filepath"
	"slices"

	"luavs/internal/files/ownership"
	"luavs/internal/files/regularfile"
)

// A scan has the policy files as they were at one moment.
type scan struct {
	// files lists the files that exist, sorted. sources has those that could be read.
	files   []string
	sources map[string]source

	// failed has the errors of files and directories, by path.
	failed map[string]error
}

// scan returns the policy files with the latest values of data.follow.
func (s *Set) scan() scan {
	found := s.readFiles()
	for file, src := range found.sources {
		src.followed = s.inbox.latest(file, s.lastGood[file].followed)
		found.sources[file] = src
	}
	return found
}

func (s *Set) readFiles() scan {
	if s.snapshot != nil {
		return s.snapshot.clone()
	}
	files, failed := s.listFiles()
	sources := make(map[string]source, len(files))
	for _, file := range files {
		src, err := s.readPolicy(file)
		if err != nil {
			failed[file] = err
			continue
		}
		sources[file] = src
	}
	return scan{files: files, sources: sources, failed: failed}
}

func (s *Set) readPolicy(file string) (source, error) {
	if s.simulated != nil {
		return sourceOf(file, s.simulated.Policies()[file])
	}
	return readSource(file, ownership.CheckOpened)
}

// has reports whether a file exists.
func (s scan) has(file string) bool {
	_, found := slices.BinarySearch(s.files, file)
	return found
}

// mayHave reports whether a file exists, or is in a path that cannot be read, such as a directory that is not mounted.
func (s scan) mayHave(file string) bool {
	return s.has(file) || s.failed[file] != nil || s.failed[filepath.Dir(file)] != nil
}

// hasText reports whether any file has the text with the given checksum.
func (s scan) hasText(sum regularfile.Sum) bool {
	for _, src := range s.sources {
		if src.sum == sum {
			return true
		}
	}
	return false
}

func (s scan) clone() scan {
	return scan{files: s.files, sources: maps.Clone(s.sources), failed: maps.Clone(s.failed)}
}
