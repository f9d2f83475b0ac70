package reload

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"luavs/internal/files/ownership"
	"luavs/internal/files/regularfile"
	"luavs/internal/files/textfile"
)

// A scan reads the policy files that the paths stand for. Its fingerprint shows whether a reload would find anything new.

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

// findFiles returns the policy files that paths stand for, sorted. failed has an error for each missing path, and for
// each directory without policies.
func findFiles(paths []string) (files []string, failed map[string]error) {
	failed = map[string]error{}
	for _, path := range paths {
		path = filepath.Clean(path)
		found, err := filesOf(path)
		if err != nil {
			failed[path] = err
		}
		files = append(files, found...)
	}
	slices.Sort(files)
	return slices.Compact(files), failed
}

// HasPolicies reports whether a path is a file, or a directory with policy files.
func HasPolicies(path string) bool {
	_, err := filesOf(path)
	return err == nil
}

// filesOf returns the policy files in a directory, or the path itself if it is not a directory.
func filesOf(path string) ([]string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, fmt.Errorf("policy: %w", err)
	}
	if !info.IsDir() {
		return []string{path}, nil
	}

	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, fmt.Errorf("policy directory: %w", err)
	}
	var files []string
	for _, entry := range entries {
		file := filepath.Join(path, entry.Name())
		if !entry.IsDir() && isPolicy(file) {
			files = append(files, file)
		}
	}
	if len(files) == 0 {
		return nil, fmt.Errorf("policy directory %s: no *.lua files in it", path)
	}
	return files, nil
}

// isPolicy reports whether a file in a policy directory is to be loaded. Hidden files are not, because editors and
// configuration management use such names while they write.
func isPolicy(file string) bool {
	isHidden := strings.HasPrefix(filepath.Base(file), ".")
	return strings.HasSuffix(file, ".lua") && !isHidden && !isTest(file)
}

// testCall matches a line that begins like test("name", function().
var testCall = regexp.MustCompile(`(?m)^\s*test\s*\(.*,`)

// isTest reports whether a file is for luavs test. The name alone does not say so: ab_test.lua may be a policy from
// before there were tests, whose virtual servers must not vanish.
func isTest(file string) bool {
	if !strings.HasSuffix(file, "_test.lua") {
		return false
	}
	// A file that cannot be read counts as a policy, so its load reports the error.
	text, _ := regularfile.Read(file, maxFileSize)
	return testCall.Match(textfile.Decode(text))
}

// IgnoreChanges leaves it to [Set.Reload] to read changed files. Call it before Start.
//
// A deployment may then have copied only some of its files at any moment. Automatic reloads, such as those for
// data.follow, therefore use a snapshot of the files as the last requested reload read them.
func (s *Set) IgnoreChanges() { s.ignoresChanges = true }

// keepSnapshot makes later scans return the given one, together with the files that its policies have read.
func (s *Set) keepSnapshot(snapshot scan, loaded map[string]*Policy) {
	if !s.ignoresChanges {
		return
	}
	for file, p := range loaded {
		src := snapshot.sources[file]
		src.files = p.src.files
		snapshot.sources[file] = src
	}
	s.snapshot = &snapshot
}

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
