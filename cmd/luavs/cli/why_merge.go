package cli

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"luavs/engine/model/history"
)

// mergeStories returns the first story with each answer, which then names the virtual servers of the others.
func mergeStories(stories []serverStory) (merged []serverStory) {
	indexOf := map[string]int{}
	for _, story := range stories {
		answer := story.answer()
		if i, isKnown := indexOf[answer]; isKnown {
			merged[i].alsoIn = append(merged[i].alsoIn, story.Name)
			continue
		}
		indexOf[answer] = len(merged)
		merged = append(merged, story)
	}
	return merged
}

// answer returns a text that is equal for stories that say the same. It leaves out what differs even between virtual
// servers that are alike: their names, the settings of their checks, and the moments at which those run.
func (s serverStory) answer() string {
	var text strings.Builder
	s.Name = ""
	s.printAnswer(&page{out: &text}, time.Time{}) // All ages are zero at that time.
	fmt.Fprintln(&text, len(s.Outages), s.lastRemedyReason())
	for _, c := range s.Server.Checks {
		fmt.Fprintln(&text, c.Outcome, c.Reason)
	}
	return text.String()
}

// lastRemedyReason returns what a remedy has last said about the server, which only the event history shows.
func (s serverStory) lastRemedyReason() string {
	for _, e := range slices.Backward(s.Entries) {
		switch e.Kind {
		case history.Remedy, history.RemedyWaiting, history.RemedySkipped, history.RemedyFailed:
			return e.Reason
		}
	}
	return ""
}
