package faults

import (
	"fmt"
	"time"

	"luavs/internal/textfmt"
)

// An Exposure is a position at which a run has waited beyond the time that a reload would give it, which may be none.
type Exposure struct {
	Position string
	Grace    time.Duration
}

// noteExposed collects the waits that a reload can cut off. A call that hangs can outlast any grace, so work that has
// some is judged only by its undisturbed runs.
func (s *Search) noteExposed(sc scenario, out Outcome) {
	for _, e := range out.Exposed {
		isDisturbed := e.Grace > 0 && sc.isVariation()
		if !isDisturbed && s.isNew("exposed", e.Position, false) {
			s.exposed = append(s.exposed, e)
		}
	}
}

// graceHint returns [Report.Hint]. It names the waits that have the same grace as the first.
func graceHint(exposed []Exposure) string {
	const maxNamed = 5
	if len(exposed) == 0 {
		return ""
	}
	grace := exposed[0].Grace
	var positions []string
	for _, e := range exposed {
		if e.Grace == grace {
			positions = append(positions, e.Position)
		}
	}
	where := textfmt.ShortList(positions, maxNamed, ", ")
	if grace > 0 {
		return fmt.Sprintf("a run still waits at %s after reload_grace = %s, so a reload can cut it off; raise that limit", where, durationLiteral(grace))
	}
	return fmt.Sprintf(`a reload would cut off a run that waits at %s; limits { reload_grace = "10m" } lets it finish`, where)
}
