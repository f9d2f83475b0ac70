package simulate

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"luavs/cmd/luavs/simulate/faults"
	"luavs/luaapi/lua/vm"
)

// A FaultSearch runs a policy through failures of its servers and calls, reloads and restarts. It finds the Lua errors
// that the author did not raise on purpose, and the healthy servers that the policy leaves out of rotation.
type FaultSearch struct {
	Policy string // the path of the file

	// AllowedOut has the servers that may stay out: by name, by address, or by the reason of their drain.
	AllowedOut []string

	// Limit is the real time that each scenario may take.
	Limit time.Duration

	// Progress is called often during the search, with the number of scenarios so far. It may be nil.
	Progress func(scenarios int)

	// Advise is called once, after the last result. It may be nil.
	Advise func(Advice)
}

// Advice is what a search knows only at its end. Only its PairHints can make a policy fail, with --strict.
type Advice struct {
	// Notes say what a search with faults could not cover. Without a fault, they are the gaps of its result instead.
	Notes []string

	// Hint says where a reload can cut off a job or a handler, or is empty.
	Hint string

	// ReloadHint names the healthy servers that a reload takes out of rotation, or is empty.
	ReloadHint string

	// ScenarioHints has a line for each thing that goes wrong in a disturbed drain.
	ScenarioHints string

	// PairHints say what goes differently on a pair.
	PairHints []faults.PairHint

	// Mocks is a Lua test with the mocks that would let the search go further, or empty.
	Mocks string
}

// Hints returns those that consist of one line.
func (a Advice) Hints() []string {
	all := append(strings.Split(a.ScenarioHints, "\n"), a.ReloadHint, a.Hint)
	return slices.DeleteFunc(all, func(hint string) bool { return hint == "" })
}

// Run calls report for each fault as soon as it is certain, with a Lua test that reproduces it in the directory of the
// policy. If there is no fault, or if the search could not be completed, it calls report once more, without a test.
func (s FaultSearch) Run(report func(r Result, test string)) {
	began := time.Now()
	found, err := s.search(func(f faults.Finding) {
		report(Result{File: s.Policy, Name: f.Title, Err: errors.New(f.Text), Timeline: f.Timeline, Played: f.Played, Took: time.Since(began)}, f.Test)
	})

	advice := Advice{Hint: found.Hint, ReloadHint: found.ReloadHint, Mocks: found.MissingMocks.Test(filepath.Base(s.Policy))}
	advice.ScenarioHints = strings.Join(found.ScenarioHints, "\n")
	advice.PairHints = found.PairHints
	last := Result{File: s.Policy, Err: err, Gaps: found.Notes, Remarks: found.Remarks, Played: found.Played, Took: time.Since(began)}
	switch {
	case err != nil:
		last.Name = "the search for faults could not be completed"
		report(last, "")
	case len(found.Findings) == 0:
		last.HasPairHints = len(advice.PairHints) > 0
		last.Name, last.IsIncomplete = fmt.Sprintf("no fault in %d scenarios", found.Scenarios), found.IsIncomplete
		report(last, "")
	default:
		advice.Notes = last.Gaps
	}
	if s.Advise != nil {
		s.Advise(advice)
	}
}

// search passes each finding to publish, and returns the report.
func (s FaultSearch) search(publish func(faults.Finding)) (faults.Report, error) {
	mocks, gaps, err := s.collectMocks()
	if err != nil {
		return faults.Report{}, err
	}
	search := faults.Search{
		Policy: filepath.Base(s.Policy), Mocks: mocks, AllowedOut: s.AllowedOut, Progress: s.Progress, Found: publish,
		Play: s.play,
	}
	if search.Progress == nil {
		search.Progress = func(int) {}
	}
	found, err := search.Run()
	found.Notes = append(gaps, found.Notes...)
	return found, err
}

func (s FaultSearch) testPath() string { return strings.TrimSuffix(s.Policy, ".lua") + "_test.lua" }

// collectMocks runs the tests of the policy, if it has any, and returns their mocks. Whether they pass does not matter.
func (s FaultSearch) collectMocks() (mocks faults.Mocks, gaps []string, err error) {
	suite, err := Open(s.testPath(), s.Limit)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil, nil
	case errors.Is(err, ErrTooLong):
		return nil, nil, err
	case err != nil:
		return nil, []string{"the mocks of the tests were not used: " + err.Error()}, nil
	}

	for _, name := range suite.Names {
		found, err := s.mocksOfTest(suite, name)
		if err != nil {
			return nil, nil, err
		}
		mocks.Add(found...)
	}
	return mocks, nil, nil
}

// mocksOfTest runs a test, and returns its mocks.
func (s FaultSearch) mocksOfTest(suite *Suite, name string) ([]faults.Mock, error) {
	played := &test{testState: &testState{}}
	collected := &recorder{}
	result := suite.run(name, func(t *test) { played, t.recorder = t, collected })
	if errors.Is(result.Err, ErrTooLong) {
		return nil, fmt.Errorf("collecting the mocks of the test %q: %w", name, ErrTooLong)
	}
	if played.policy != filepath.Clean(s.Policy) {
		return nil, nil
	}
	return slices.DeleteFunc(collected.mocks, played.isNeedlessTrackMock), nil
}

// play runs a test as if the user had saved it, so that a printed test cannot differ from what the search has seen.
func (s FaultSearch) play(name, text string) (faults.Outcome, error) {
	suite := &Suite{Path: s.testPath(), text: []byte(text), limit: s.Limit}
	var played *test
	result := suite.run(name, func(t *test) { played, t.observer = t, newObserver(&t.timeline) })
	if errors.Is(result.Err, ErrTooLong) {
		return faults.Outcome{}, ErrTooLong
	}
	if played == nil {
		return faults.Outcome{}, result.Err
	}
	outcome := played.observer.outcome
	outcome.Err, outcome.Gaps, outcome.Timeline, outcome.Played = result.Err, result.Gaps, result.Timeline, result.Played
	if !outcome.IsLoaded {
		outcome.Err = withoutPosition(outcome.Err)
	}
	return outcome, nil
}

// withoutPosition removes the line of a generated test from its error, because the user has no such line.
func withoutPosition(err error) error {
	luaErr, ok := errors.AsType[*vm.Error](err)
	if !ok {
		return err
	}
	return errors.New(strings.TrimPrefix(err.Error(), fmt.Sprintf("%s:%d: t:load: ", luaErr.File, luaErr.Line)))
}
