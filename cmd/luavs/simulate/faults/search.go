package faults

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// A Search examines one policy. It can run once.
type Search struct {
	// Policy is the name of the file, as a test in its directory loads it.
	Policy string

	Mocks Mocks

	// AllowedOut is the field except of t:expect_restored.
	AllowedOut []string

	// Play runs the test with a name in a Lua source. An error ends the search.
	Play func(name, source string) (Outcome, error)

	// Found receives each finding as soon as it is certain.
	Found func(Finding)

	// Progress receives the number of examined scenarios whenever the search plays one.
	Progress func(scenarios int)

	declared     Outcome // of the calm scenario
	queue        []scenario
	seen         map[sight]bool
	destinations map[string]int  // how many each kind of call has had
	isIgnored    map[string]bool // by virtual server; see findIgnored
	exposed      []Exposure      // see [Outcome.Exposed]
	drains       []drainTrial    // see examineDrains
	reboots      []scenario      // see examineLongFaults
	hasActions   bool            // whether any scenario has had an [Action]
	reported     []Fault
	doubted      []Fault // faults that may be due to a response that the simulation has made up
	report       Report
	err          error // of Play
}

// A Report is the result of a search.
type Report struct {
	Findings []Finding

	// Notes say what the search could not cover.
	Notes []string

	// Remarks say what it does not cover for any such policy. The author can do nothing about them.
	Remarks []string

	// IsIncomplete is true if the search has not reached some logic of the policy. MissingMocks would take it further.
	IsIncomplete bool
	MissingMocks Mocks

	// Hint says where a reload can cut off a run, or is empty. That alone is neither a fault nor a gap.
	Hint string

	// ReloadHint names the healthy servers that a reload takes out of rotation, or is empty. It is no fault either,
	// because the policy may intend that.
	ReloadHint string

	// ScenarioHints describe what goes wrong in disturbed drains. They are no faults, because the search only guesses
	// which call is the work of a run.
	ScenarioHints []string

	// PairHints say what a second director changes. They are no faults, because a call may be fine to lose or repeat.
	PairHints []PairHint

	Scenarios int
	Played    time.Duration
}

// A sight is something that the search disturbs only once.
type sight struct {
	kind, name string
	isRepeat   bool
}

const (
	// maxScenarios and maxFindings bound the search, whatever the speed of the machine.
	maxScenarios = 1500
	maxFindings  = 10

	// maxLength is how long a scenario follows unfinished work, and growth is by how much it is extended at a time.
	maxLength = 3 * time.Hour
	growth    = 4
)

// Run searches. If it returns an error, the report has what was found until then.
func (s *Search) Run() (Report, error) {
	s.seen, s.destinations = map[sight]bool{}, map[string]int{}
	allMocks := s.Mocks
	s.Mocks = slices.DeleteFunc(slices.Clone(allMocks), func(m Mock) bool { return m.IsNegative })
	s.declared = s.play(s.calm())
	if s.err != nil {
		return s.report, s.err
	}
	if !s.declared.IsLoaded {
		return s.report, s.loadError()
	}

	s.tryNegativeAnswers(allMocks)
	services := s.declared.Services[:min(len(s.declared.Services), maxServices)]
	s.findIgnored(services)
	for _, service := range services {
		s.findFailoverAtResume(service)
	}
	s.queue = s.starts()
	s.examineQueue()
	s.report.Hint = graceHint(s.exposed)
	s.report.ReloadHint = s.reloadHint()
	s.examineLongFaults()
	if s.err == nil {
		s.searchForHints()
		s.examinePair()
	}
	return s.report, s.err
}

// examineQueue examines the queued scenarios and all that follow from them, within the limits of a search.
func (s *Search) examineQueue() {
	for len(s.queue) > 0 && s.err == nil {
		if s.report.Scenarios >= maxScenarios || len(s.report.Findings) >= maxFindings {
			s.note("the search stopped after %d scenarios, with %d or more left", s.report.Scenarios, len(s.queue))
			s.report.IsIncomplete = true
			break
		}
		next := s.queue[0]
		s.queue = s.queue[1:]
		s.examine(next)
	}
}

// tryNegativeAnswers adopts all mocks if the policy has fewer faults with the negative answers than with an invented
// success, as one does that drains a server while a flag exists. Otherwise those answers simulate failures.
func (s *Search) tryNegativeAnswers(all Mocks) {
	if len(all) == len(s.Mocks) {
		return
	}
	withSuccess, withAll := 0, 0
	for _, sc := range append(s.occasions(), s.calm()) {
		withSuccess += len(s.play(sc).Faults)
		sc.mocks = all
		withAll += len(s.play(sc).Faults)
	}
	if withAll < withSuccess {
		s.Mocks = all
	}
}

func (s *Search) loadError() error {
	if unset := s.declared.UnsetVariables; len(unset) > 0 {
		return fmt.Errorf("%w\nthe simulation has no environment variable %s: set it with t:env in a test of the policy", s.declared.Err, unset[0])
	}
	return s.declared.Err
}

// examine plays a scenario, evaluates its faults, and queues the scenarios that follow from it.
func (s *Search) examine(sc scenario) {
	s.report.Scenarios++
	if reboot, hasRestart := sc.withReboot(); hasRestart {
		s.reboots = append(s.reboots, reboot)
	}
	sc, out := s.playToEnd(sc)
	if !sc.isVariation() {
		s.noteGaps(out)
		s.drains = append(s.drains, s.newDrains(sc, out)...)
	}
	if sc.hasStep(interruption) && out.LoadErr != nil {
		// The further lines of a failed reload only say that the old version runs on, and would make a second note.
		cause, _, _ := strings.Cut(out.LoadErr.Error(), "\n")
		s.note("a reload or restart can fail, and what follows was not tested: %s", cause)
	}
	s.noteExposed(sc, out)
	for _, f := range out.Faults {
		s.evaluate(sc, out, f)
	}
	s.findLostReactions(sc, out)

	if !sc.hasStep(callKeepsFailing) {
		s.queue = append(s.queue, s.variations(sc, out)...)
	}
	if sc.forgets {
		sc.forgets = false
		s.findLostReplies(sc, out)
		s.queue = append(s.queue, forgetful(sc)...)
	}
}

// playToEnd plays a scenario, and extends it until the policy has finished what it began.
func (s *Search) playToEnd(sc scenario) (scenario, Outcome) {
	out := s.play(sc)
	isEndless := func(position string) bool { return s.seen[sight{kind: "endless", name: position}] }
	for longer, last := sc, out; s.err == nil; {
		unfinished := slices.DeleteFunc(slices.Clone(last.Unfinished), isEndless)
		if len(unfinished) == 0 {
			return longer, last
		}
		if longer.length >= maxLength {
			for _, position := range unfinished {
				s.isNew("endless", position, false)
				s.noteEndless(sc, position)
			}
			break
		}
		// The work may have begun before or after the steps were undone.
		longer.length = min(longer.length*growth, maxLength)
		longer.recovery = min(longer.recovery*growth, maxLength)
		last = s.play(longer)
	}
	return sc, out
}

// noteEndless notes a wait that outlasts the longest scenario. That is no surprise while something is broken.
func (s *Search) noteEndless(sc scenario, position string) {
	if len(sc.steps) == 0 {
		s.note("the policy still waits at %s after %v; what follows was not tested", position, maxLength)
		s.report.IsIncomplete = true
	}
}

// play plays a scenario. After an error it returns empty outcomes, so that its callers need not check.
func (s *Search) play(sc scenario) Outcome {
	if s.err != nil {
		return Outcome{}
	}
	var out Outcome
	out, s.err = s.Play(sc.title(), sc.luaTest(s.Policy, s.AllowedOut))
	s.report.Played += out.Played
	s.hasActions = s.hasActions || len(out.Actions) > 0
	s.Progress(s.report.Scenarios)
	return out
}

// isNew reports whether something is seen for the first time, and remembers it.
func (s *Search) isNew(kind, name string, isRepeat bool) bool {
	key := sight{kind, name, isRepeat}
	wasSeen := s.seen[key]
	s.seen[key] = true
	return !wasSeen
}

func (s *Search) noteGaps(out Outcome) {
	for _, gap := range out.Gaps {
		s.note("%s", gap)
	}
	for _, call := range out.Guesses {
		s.note("could not go further than %s: the policy reads its response, and no test has a t:answer for it", call)
	}
	s.noteMissing(out.MissingMocks...)
}

// maxNotes limits the notes of a report, and also its missing mocks.
const maxNotes = 20

func (s *Search) noteMissing(mocks ...Mock) {
	for _, m := range mocks {
		s.report.IsIncomplete = true
		if len(s.report.MissingMocks) < maxNotes {
			s.report.MissingMocks.Add(m)
		}
	}
}

func (s *Search) hint(format string, values ...any) {
	if len(s.report.ScenarioHints) < maxFindings {
		s.report.ScenarioHints = append(s.report.ScenarioHints, fmt.Sprintf(format, values...))
	}
}

func (s *Search) note(format string, values ...any) {
	text := fmt.Sprintf(format, values...)
	if len(s.report.Notes) < maxNotes && !slices.Contains(s.report.Notes, text) {
		s.report.Notes = append(s.report.Notes, text)
	}
}
