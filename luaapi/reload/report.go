package reload

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/internal/files/regularfile"
)

// A failure is the reason why the content of a path is not active.
type failure struct {
	text string

	// cause is the text without the date of the active version, which each update from data.follow changes.
	cause string

	// hasActive is true if a last good version is running.
	hasActive bool

	// sum identifies that content. It is zero if the path could not be read.
	sum regularfile.Sum

	// isSlow is true if the file is only still loading.
	isSlow bool

	// files are those that the content has read, if it has loaded. A change of one may end a conflict.
	files []regularfile.FolderFile
}

// hasFailed reports whether the last reload could not apply a path.
func (s *Set) hasFailed(path string) bool {
	_, found := s.failed[path]
	return found
}

// report publishes the errors of a draft, and logs what has changed since the last reload. It also extends each error
// in the draft by the version that stays active.
func (s *Set) report(d *draft) {
	current := make(map[string]failure, len(d.failed))
	for _, path := range slices.Sorted(maps.Keys(d.failed)) {
		current[path] = s.reportFailure(d, path)
	}
	previous := s.failed
	s.failed = current
	s.publishFailures()

	for path, old := range previous {
		if !s.hasFailed(path) && !old.isSlow {
			s.log.Info("policy problem fixed", "policy", path)
		}
	}
}

// reportFailure returns the failure of one path of a draft. It counts each rejected content once, and logs each message
// once.
func (s *Set) reportFailure(d *draft, path string) failure {
	cause := d.failed[path]
	d.failed[path] = s.withActiveVersion(path, cause)
	current := failure{
		text:      d.failed[path].Error(),
		cause:     cause.Error(),
		hasActive: s.active[path] != nil,
		sum:       d.sources[path].sum,
		isSlow:    isSlow(cause),
	}
	if p := d.loaded[path]; p != nil {
		current.files = p.Files()
	}

	previous, hadFailed := s.failed[path]
	isRetry := hadFailed && previous.sum == current.sum
	if isRetry && current.isSlow {
		// The earlier error stands until the retry has a result.
		return previous
	}

	wasCounted := isRetry && !previous.isSlow
	if !current.isSlow && !wasCounted {
		s.rejections.Add(1)
	}
	if current.cause != previous.cause || current.hasActive != previous.hasActive {
		s.logFailure(path, cause)
	}
	return current
}

// withActiveVersion adds a line to the error of a path that says which version keeps running, if any.
func (s *Set) withActiveVersion(path string, err error) error {
	p := s.active[path]
	if p == nil {
		return err
	}
	since := p.src.since.Format("2006-01-02 15:04:05 MST")
	return fmt.Errorf("%w\n%s: still running the last good version, loaded %s", err, path, since)
}

// logFailure logs each line of an error, and adds the first to the event history.
func (s *Set) logFailure(path string, err error) {
	if isSlow(err) {
		s.log.Info("policy takes long to load; applying the others first", "policy", path)
		return
	}
	firstLine, _, _ := strings.Cut(err.Error(), "\n")
	s.engine.History().Add(path, history.Subject{}, history.Refused, firstLine, "")

	active := s.active[path]
	for line := range strings.Lines(err.Error()) {
		line = strings.TrimSuffix(line, "\n")
		if active == nil {
			s.log.Error("policy not applied; it has no good version", "policy", path, "err", line)
		} else {
			s.log.Error("policy not applied; keeping its last good version",
				"policy", path, "err", line, "since", active.src.since)
		}
	}
}

// publishFailures updates the result of [Set.Problems].
func (s *Set) publishFailures() {
	problems := make([]problem.Problem, 0, len(s.failed))
	for path, failed := range s.failed {
		problems = append(problems, problem.New(problem.PolicyRejected, failed.text).About(path))
	}
	slices.SortFunc(problems, func(a, b problem.Problem) int { return strings.Compare(a.Evidence, b.Evidence) })
	s.problems.Store(&problems)
}
