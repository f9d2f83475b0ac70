package outlook

import (
	"cmp"
	"fmt"

	"luavs/checks/check"
	"luavs/engine/status"
)

// maxPauses is how many pauses an outlook describes.
const maxPauses = 3

// pauseLines describes the first pauses, and counts the others. A pause is not a problem, so nothing else would remind
// an operator that a job or a remedy does not run.
func pauseLines(s status.Status) (lines []string) {
	for _, policy := range s.Policies {
		for _, p := range policy.Pauses {
			line := fmt.Sprintf("%s %s is paused for another %s, by %s", p.Kind, p.Name, Age(p.Until.Sub(s.Now)), cmp.Or(p.By, "an operator"))
			if p.Why != "" {
				line += ": " + p.Why
			}
			lines = append(lines, line)
		}
	}
	if more := len(lines) - maxPauses; more > 1 {
		return append(lines[:maxPauses], check.AndMore(more)+" pauses; see luavs jobs")
	}
	return lines
}
