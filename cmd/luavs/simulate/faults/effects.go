package faults

import (
	"fmt"
	"slices"
	"time"
)

// Some faults break no rule within one scenario. They show when two scenarios that differ in one step should have the
// same effects, and do not.

// An Effect is the first time that a policy makes a call, or puts a server in rotation.
type Effect struct {
	At time.Duration

	// Call and Fields are as in a [Call]. They are empty if the effect is on a server.
	Call, Fields string

	Service, Server string
}

func (e Effect) String() string {
	if e.Call != "" {
		return fmt.Sprintf("calls %s %s", e.Call, e.Fields)
	}
	return fmt.Sprintf("gives the clients of %s to %s", e.Service, e.Server)
}

// required returns a statement that fails unless the effect has occurred.
func (e Effect) required() string {
	if e.Call != "" {
		return fmt.Sprintf("t:expect_called(%s, %s)", quote(e.Call), e.Fields)
	}
	return fmt.Sprintf("assert(%s, %s)", e.hasServed(), quote(e.Server+" never got clients"))
}

// forbidden returns a statement that fails if the effect has occurred.
func (e Effect) forbidden() string {
	if e.Call != "" {
		return fmt.Sprintf("t:expect_called(%s, %s, 0)", quote(e.Call), e.Fields)
	}
	return fmt.Sprintf("assert(not %s, %s)", e.hasServed(), quote(e.Server+" got clients"))
}

func (e Effect) hasServed() string {
	return fmt.Sprintf("t:has_served(%s, %s)", quote(e.Service), quote(e.Server))
}

func (o Outcome) hasEffect(e Effect) bool {
	return slices.ContainsFunc(o.Effects, func(own Effect) bool {
		own.At = e.At
		return own == e
	})
}

func (o Outcome) effectsFrom(at time.Duration) []Effect {
	return slices.DeleteFunc(slices.Clone(o.Effects), func(e Effect) bool { return e.At < at })
}

// lastingUntil returns a scenario that ends at a time, without having undone its steps.
func (s scenario) lastingUntil(end time.Duration) scenario {
	s.stopsAt, s.length = end, end+time.Second
	return s
}

// findLostReactions reports what a policy does some time after a failure, but never does if it is reloaded or restarted
// in that time.
func (s *Search) findLostReactions(sc scenario, out Outcome) {
	endsEarly := func(st step) bool { return st.lasts > 0 }
	isSteady := len(sc.steps) > 0 && !slices.ContainsFunc(sc.steps, endsEarly)
	if !isSteady || sc.occasion != "" || sc.isVariation() {
		return
	}
	for _, p := range out.Pauses {
		followsFailure := p.Began >= warmUp && p.At < sc.length
		isDone := s.seen[sight{kind: "reaction", name: p.Position}]
		if followsFailure && !isDone {
			s.interruptReaction(sc, p)
		}
	}
}

func (s *Search) interruptReaction(sc scenario, p Pause) {
	lasting := sc.lastingUntil(max(sc.length+sc.recovery, usualPatience))
	at := p.At.Truncate(tick) + tick
	effects := s.play(lasting).effectsFrom(at)
	if len(effects) == 0 {
		return
	}
	s.isNew("reaction", p.Position, false)

	// The next version of the policy may have to begin its wait anew.
	longer := sc.lastingUntil(2 * lasting.stopsAt)
	for _, interrupted := range interrupt(longer, at, "while it waits at "+p.Position, nil) {
		s.report.Scenarios++
		lost := slices.DeleteFunc(slices.Clone(effects), s.play(interrupted).hasEffect)
		if len(lost) > 0 {
			interrupted.assertion = lost[0].required()
			s.addFinding(interrupted, fmt.Sprintf("the policy never %v, as it does without the interruption\n"+
				"The event does not come again. A handler survives a reload, and with reload_grace its timers and tasks do too, but a restart waits a minute at most.\n"+
				"For a longer wait, use a job that looks at the present state.", lost[0]))
			return
		}
	}
}

// addFinding reports a scenario, provided that its assertion really fails.
func (s *Search) addFinding(sc scenario, text string) {
	out := s.play(sc)
	reachesAssertion := out.Played >= sc.stopsAt
	if reachesAssertion && out.Err != nil {
		s.publish(s.newFinding(sc, out, text))
	}
}
