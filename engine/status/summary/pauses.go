package summary

import (
	"cmp"
	"fmt"

	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
)

// maxPauses is how many pauses a summary describes, besides those of notifiers.
const maxPauses = 3

// pauseLines describes the first pauses, and counts the others. A pause is not a problem, so nothing else would remind
// an operator that a job or a remedy does not run. A paused notifier is never left out, because it hides other faults.
func pauseLines(s status.Status) []string {
	var notifiers, others []string
	for _, policy := range s.Policies {
		for _, p := range policy.Pauses {
			line := fmt.Sprintf("%s %s is paused for another %s, by %s", p.Kind, p.Name, phrase.Age(p.Until.Sub(s.Now)), cmp.Or(p.By, "an operator"))
			if p.Why != "" {
				line += ": " + p.Why
			}
			if p.Kind == model.PauseNotifier {
				notifiers = append(notifiers, line)
			} else {
				others = append(others, line)
			}
		}
	}
	if more := len(others) - maxPauses; more > 1 {
		others = append(others[:maxPauses], textfmt.AndMore(more)+" pauses; see luavs jobs")
	}
	return append(notifiers, others...)
}
