package faults

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// A Finding is a fault of the policy.
type Finding struct {
	// Title describes the scenario, and Text the fault.
	Title, Text string

	// Test is the source of a Lua test that fails because of the fault.
	Test string

	// Timeline and Played are those of that test.
	Timeline []string
	Played   time.Duration
}

// Summary returns the first line of the text, which names the fault without the advice.
func (f Finding) Summary() string {
	summary, _, _ := strings.Cut(f.Text, "\n")
	return summary
}

// finding reduces a scenario to what its fault needs. Each reduction is played before it is accepted.
func (s *Search) finding(sc scenario, f Fault) Finding {
	// An empty response also causes a doubted bug, so the test must do without one to show the real cause.
	if f.Kind == Bug && slices.ContainsFunc(s.doubted, f.Is) {
		strict := sc
		strict.refusesUnmocked = true
		if s.play(strict).has(f) {
			sc = strict
		}
	}

	out := s.play(sc)
	try := func(shorter scenario) bool {
		// A shorter scenario must not owe its fault to a made-up response, or leave a server out for a while only.
		result := s.play(shorter)
		isSame := result.has(f) && len(result.Guesses) <= len(out.Guesses) && s.staysOut(shorter, f)
		if isSame {
			sc, out = shorter, result
		}
		return isSame
	}

	Shrink(sc.steps, func(steps []step) bool {
		shorter := sc
		shorter.steps = steps
		return try(shorter)
	})
	if f.Kind == Bug {
		anyTime := sc
		anyTime.clock, anyTime.occasion = defaultClock, ""
		if len(sc.steps) > 0 {
			try(anyTime)
		}

		untilBug := sc
		untilBug.stopsAt = out.fault(f).At.Truncate(time.Second) + time.Second
		try(untilBug)
	}

	lean := sc
	lean.mocks = slices.DeleteFunc(slices.Clone(sc.mocks), func(m Mock) bool {
		return m.Kind == Answer && !slices.ContainsFunc(out.UsedMocks, m.sameSubject)
	})
	lean.refusesUnmocked = sc.refusesUnmocked || len(out.Calls) == 0
	if result := s.play(lean); result.has(f) {
		sc, out = lean, result
	}

	text := out.fault(f).Text
	if f.Kind == LeftOut {
		text += fmt.Sprintf("\nIn a longer run of this scenario, it was still out after %v. Return it on every path, or give its drain a duration.", s.timeForGood(sc, f).Round(time.Minute))
		text += "\nIf this is intended, use --allow-out with the name of the server or the reason of its drain."
	}
	return s.newFinding(sc, out, text)
}

func (s *Search) newFinding(sc scenario, out Outcome, text string) Finding {
	return Finding{Title: sc.title(), Text: text, Test: sc.luaTest(s.Policy, s.AllowedOut), Timeline: out.Timeline, Played: out.Played}
}

func (s *Search) publish(f Finding) {
	s.report.Findings = append(s.report.Findings, f)
	s.Found(f)
}

// staysOut reports whether a server that a shortened scenario leaves out does not return later. It is true for a bug.
func (s *Search) staysOut(sc scenario, f Fault) bool {
	if f.Kind != LeftOut {
		return true
	}
	if slices.ContainsFunc(s.doubted, f.Is) && !sc.isVariation() {
		return false
	}
	if s.isReturnedLater(sc, f) {
		return false
	}
	sc.patience = s.timeForGood(sc, f)
	return s.play(sc).has(f)
}

// fault returns the outcome's own instance of a fault, or f if it has none.
func (o Outcome) fault(f Fault) Fault {
	if i := slices.IndexFunc(o.Faults, f.Is); i >= 0 {
		return o.Faults[i]
	}
	return f
}
