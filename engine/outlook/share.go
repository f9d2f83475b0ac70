package outlook

import (
	"fmt"
	"strings"

	"luavs/engine/share"
)

// ShareText returns a line such as "share: lb1 runs 9 of 9 checks; 2 directors: lb1, lb2", or "" for nil.
func ShareText(s *share.Status) string {
	if s == nil {
		return ""
	}
	var names []string
	for _, d := range s.Directors {
		names = append(names, d.Name)
	}
	text := fmt.Sprintf("share: %s runs %d of %s", s.Name, s.Checked, Count(s.Targets, "check"))
	if s.Undecided > 0 {
		text += fmt.Sprintf(" and decides %d alone", s.Undecided)
	}
	if names != nil {
		text += fmt.Sprintf("; %s: %s", Count(len(names), "director"), strings.Join(names, ", "))
	}
	return text
}
