package reload

import "maps"

// Without a watch, a deployment may have copied only some of its files at any moment. Reloads that nobody has asked
// for, such as those for data.follow, therefore use the files as the last requested one has read them.

// IgnoreChanges leaves it to [Set.Reload] to read changed files. Call it before Start.
func (s *Set) IgnoreChanges() { s.ignoresChanges = true }

// keepSnapshot makes later scans return the files of a scan, and those that policies have read since.
func (s *Set) keepSnapshot(read scan, loaded map[string]*Policy) {
	if !s.ignoresChanges {
		return
	}
	for file, p := range loaded {
		src := read.texts[file]
		src.files = p.src.files
		read.texts[file] = src
	}
	s.snapshot = &read
}

func (s scan) clone() scan { return scan{s.files, maps.Clone(s.texts), maps.Clone(s.failed)} }
