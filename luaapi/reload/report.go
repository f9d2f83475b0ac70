package reload

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/luaapi/beside"
)

// A problem is the reason why the content of a path, with this sum, is not active.
type problem struct {
	text string
	sum  beside.Sum
	slow bool // it is still loading
}

// report publishes the errors of the draft for Problems, logs the new ones, and returns all. Each
// says which version of the file is active.
func (s *Set) report(d *draft) error {
	before := s.failed
	s.failed = make(map[string]problem, len(d.failed))
	for _, path := range slices.Sorted(maps.Keys(d.failed)) {
		err, was := d.failed[path], before[path]
		d.failed[path] = s.withActiveVersion(path, err)
		now := problem{d.failed[path].Error(), d.texts[path].sum, isSlow(err)}
		if now.slow && was.text != "" && was.sum == now.sum {
			now = was // the same text is tried again
		}
		s.failed[path] = now
		if !now.slow && (was.text == "" || was.slow || was.sum != now.sum) {
			s.rejections.Add(1)
		}
		if was.text != now.text {
			s.logProblem(path, err)
		}
	}
	s.publish()
	for path, was := range before {
		if d.failed[path] == nil && !was.slow {
			s.log.Info("policy problem fixed", "policy", path)
		}
	}
	return d.err()
}

// withActiveVersion adds to the error of a path since when its active version has been used.
func (s *Set) withActiveVersion(path string, err error) error {
	p := s.active[path]
	if p == nil {
		return err
	}
	return fmt.Errorf("%w\n%s: still running the last good version, loaded %s", err, path, p.src.since.Format("2006-01-02 15:04:05 MST"))
}

// logProblem logs each line of the error of a path.
func (s *Set) logProblem(path string, err error) {
	if isSlow(err) {
		s.log.Info("policy takes long to load; applying the others first", "policy", path)
		return
	}
	first, _, _ := strings.Cut(err.Error(), "\n")
	s.engine.Journal().Add(path, journal.Subject{}, journal.Refused, first, "")
	for line := range strings.Lines(err.Error()) {
		line = strings.TrimSuffix(line, "\n")
		if p := s.active[path]; p != nil {
			s.log.Error("policy not applied; keeping its last good version", "policy", path, "err", line, "since", p.src.since)
		} else {
			s.log.Error("policy not applied; it has no good version", "policy", path, "err", line)
		}
	}
}

// publish updates the result of Problems.
func (s *Set) publish() {
	problems := make([]model.Problem, 0, len(s.failed))
	for path, p := range s.failed {
		problems = append(problems, model.NewProblem(model.ProblemPolicyRejected, p.text).About(path))
	}
	slices.SortFunc(problems, func(a, b model.Problem) int { return strings.Compare(a.Evidence, b.Evidence) })
	s.problems.Store(&problems)
}
