package reload

import "strings"

// callbacks lets the daemon follow reloads.
type callbacks struct {
	onChange func() // may be nil

	// lastReported is the state of the set that onChange already knows.
	lastReported changeSummary
}

// A changeSummary differs from an earlier one if the active policies or their problems have changed.
type changeSummary struct {
	activations uint64
	files       int
	problems    string
}

// OnChange sets a function that Run calls, in its goroutine, after the active policies or the problems have changed.
// Call it before Run.
func (s *Set) OnChange(f func()) {
	s.callbacks.onChange = f
	s.callbacks.lastReported = s.summary()
}

func (s *Set) summary() changeSummary {
	return changeSummary{
		activations: s.activations.Load(),
		files:       len(s.active),
		problems:    strings.Join(s.Problems(), "\n"),
	}
}

// reportChange calls onChange, unless it already knows the current state.
func (c *callbacks) reportChange(current changeSummary) {
	if c.onChange == nil || current == c.lastReported {
		return
	}
	c.lastReported = current
	c.onChange()
}
