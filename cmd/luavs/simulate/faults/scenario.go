package faults

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"luavs/luaapi/importer/emit"
)

// defaultClock is when a test starts unless it sets the clock.
var defaultClock = time.Date(2026, time.January, 5, 0, 0, 0, 0, time.UTC)

// A scenario is a test of the policy. Its times count from when the policy is loaded.
type scenario struct {
	clock time.Time
	mocks Mocks
	steps []step

	// occasion says what is due shortly after clock, such as "job nightly runs". It may be empty.
	occasion string

	// job is the job that is due then, or nil.
	job *Job

	// service is the virtual server whose servers fail in a scenario without an occasion, or empty.
	service string

	// The steps are undone at length. After recovery more, the servers have patience to return to rotation.
	length, recovery, patience time.Duration

	// stopsAt cuts the scenario short, unless it is zero.
	stopsAt time.Duration

	// assertion is a last statement, or empty.
	assertion string

	// forgets is true if the scenario is also played with a reload and a restart between its steps, and with
	// lost replies.
	forgets bool

	// refusesUnmocked is true if calls without a mock fail, instead of getting an empty response.
	refusesUnmocked bool

	// isOnPair is true if the scenario has the directors lb1 and lb2. Its times count from the end of their start.
	isOnPair bool
}

// A stepKind says what a step disturbs. A step without one changes the world: a server or a source fails, an operator
// gives a command, or a job runs.
type stepKind int

const (
	callFails stepKind = iota + 1

	// callKeepsFailing is like callFails, but is never undone.
	callKeepsFailing

	interruption

	// connectionsLast gives a server connections that do not end when it is drained.
	connectionsLast
)

// A step is a disturbance together with its end, so that shrinking never leaves a server broken.
type step struct {
	kind  stepKind
	title string

	// do is a statement, which runs at the time at. If at is zero, it runs before the policy is loaded.
	do string
	at time.Duration

	// undo is a statement or empty. It runs after lasts, or at the length of the scenario if that is zero.
	undo  string
	lasts time.Duration

	// strands has the servers that the policy had taken out at this point, and would have returned without the step.
	strands []string

	// stops names the director of a pair whose daemon the step stops, or is empty.
	stops string
}

// forgetting returns the scenario with the field forgets set.
func (s scenario) forgetting() scenario {
	s.forgets = true
	return s
}

// with returns another scenario, which has one more step.
func (s scenario) with(next step) scenario {
	s.forgets = false
	s.steps = append(slices.Clone(s.steps), next)
	return s
}

func (s scenario) hasStep(kinds ...stepKind) bool {
	return slices.ContainsFunc(s.steps, func(st step) bool { return slices.Contains(kinds, st.kind) })
}

// isVariation reports whether the scenario makes a call fail, interrupts the policy, or keeps it waiting.
func (s scenario) isVariation() bool {
	return s.hasStep(callFails, callKeepsFailing, interruption, connectionsLast)
}

// strands reports whether a step has disturbed the policy while it kept the server out temporarily.
func (s scenario) strands(server string) bool {
	return slices.ContainsFunc(s.steps, func(st step) bool { return slices.Contains(st.strands, server) })
}

// title describes the scenario in one line.
func (s scenario) title() string {
	var parts []string
	if s.occasion != "" {
		parts = append(parts, s.occasion)
	}
	for _, st := range s.steps {
		parts = append(parts, st.title)
	}
	return cmp.Or(strings.Join(slices.Compact(parts), ", and "), "the policy starts")
}

// A line is a statement of a test, with its time.
type line struct {
	at   time.Duration
	text string
}

// luaTest returns the scenario as a test of the policy in a file, which may keep the allowed servers out.
func (s scenario) luaTest(policy string, allowedOut []string) string {
	var statements []string
	if !s.clock.Equal(defaultClock) {
		statements = append(statements, "t:clock "+quote(s.start().Format(time.DateTime)))
	}
	if s.isOnPair {
		statements = append(statements, "local lb1, lb2 = t:pair()")
	}
	statements = append(statements, "t:allow_raised_errors()")
	if !s.refusesUnmocked {
		statements = append(statements, "t:assume_success()")
	}

	now := time.Duration(0)
	waitUntil := func(at time.Duration) {
		if at > now {
			statements = append(statements, "t:wait "+durationLiteral(at-now))
			now = at
		}
	}
	end := cmp.Or(s.stopsAt, s.length+s.recovery)
	for _, l := range s.lines(policy) {
		if l.at <= end {
			waitUntil(l.at)
			statements = append(statements, l.text)
		}
	}
	waitUntil(end)
	if s.assertion != "" {
		statements = append(statements, s.assertion)
	}
	if s.stopsAt == 0 {
		statements = append(statements, "-- If a later job or window should return the server, raise within to reach it.", s.expectation(allowedOut))
	}
	return testSource(s.title(), statements)
}

// start returns when the test must begin, so that the policy has loaded at the clock of the scenario.
func (s scenario) start() time.Time {
	if s.isOnPair {
		return s.clock.Add(-PairStart)
	}
	return s.clock
}

func testSource(title string, statements []string) string {
	return fmt.Sprintf("test(%s, function(t)\n  %s\nend)\n", quote(title), strings.Join(statements, "\n  "))
}

// lines returns what the scenario does, in order.
func (s scenario) lines(policy string) []line {
	var lines, afterLoad []line
	for _, m := range s.mocks {
		if m.Kind == Followed {
			afterLoad = append(afterLoad, line{text: m.statement()})
		} else {
			lines = append(lines, line{text: m.statement()})
		}
	}
	for _, st := range s.steps {
		lines = append(lines, line{st.at, st.do})
		switch {
		case st.undo == "":
		case st.lasts > 0:
			lines = append(lines, line{st.at + st.lasts, st.undo})
		default:
			lines = append(lines, line{max(st.at, s.length), st.undo})
		}
	}
	lines = append(lines, line{text: "t:load " + quote(policy)})
	lines = append(lines, afterLoad...)
	slices.SortStableFunc(lines, func(a, b line) int { return cmp.Compare(a.at, b.at) })
	return lines
}

func (s scenario) expectation(allowedOut []string) string {
	var fields emit.Fields
	fields.Code("within", durationLiteral(s.patience))
	if len(allowedOut) > 0 {
		fields.Code("except", emit.Texts(allowedOut...))
	}
	return "t:expect_restored " + fields.String()
}
