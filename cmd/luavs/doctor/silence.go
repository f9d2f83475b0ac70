package doctor

import (
	"slices"

	"luavs/engine/model/problem"
)

func isSilenced(f Finding, s problem.Silence) bool {
	return slices.Contains(s, problem.Name(f.Name))
}

// Silence removes the hints with some names from findings. It keeps problems, which only a virtual server can silence.
func Silence(findings []Finding, silenced []Name) []Finding {
	return slices.DeleteFunc(findings, func(f Finding) bool {
		isHintOfDaemon := f.Severity == Hint || f.Confidence == Unanswered
		return isHintOfDaemon && slices.Contains(silenced, f.Name)
	})
}
