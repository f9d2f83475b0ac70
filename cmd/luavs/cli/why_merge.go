package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"luavs/engine/model/history"
)

// A machine is a separate server in each virtual server and on each port. Except in JSON, luavs why merges equal explanations.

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

// allPorts returns the story, and those that were merged into it.
func (s serverStory) allPorts() []serverStory { return append([]serverStory{s}, s.ports...) }

// mergePorts returns one story for all ports of a machine that have the same answer. They have the same IP address, and
// the same name or none.
func mergePorts(stories []serverStory) (merged []serverStory) {
	indexOf := map[string]int{}
	for _, story := range stories {
		answer := story.answerOfMachine()
		i, isKnown := indexOf[answer]
		if !isKnown {
			indexOf[answer] = len(merged)
			merged = append(merged, story)
			continue
		}
		first := &merged[i]
		first.ports = append(first.ports, story)
		first.alsoIn = append(first.alsoIn, story.alsoIn...)
		first.Entries = mergeEntries(first.Entries, story.Entries)
		first.line.Name = first.machineName()
		if len(story.line.Note) < len(first.line.Note) { // A checked port that only some have is left to their checks.
			first.line.Note = story.line.Note
		}
	}
	return merged
}

// machineName returns the name of the server, or its IP address if it has none.
func (s serverStory) machineName() string {
	if s.Server.Name == s.Server.Addr {
		return s.host()
	}
	return s.Server.Name
}

func (s serverStory) host() string {
	return s.Server.Addr[:max(0, strings.LastIndexByte(s.Server.Addr, ':'))]
}

// answerOfMachine is like [serverStory.answer], but it also leaves out the port and all that is printed for each port.
func (s serverStory) answerOfMachine() string {
	const columns = 80
	var text strings.Builder
	s.Name, s.line.Name = "", s.machineName()
	if s.line.Note != "" {
		s.line.Note = s.Server.StateReason() // It lacks the checked port.
	}
	s.printAnswer(&page{out: &text, columns: columns}, time.Time{})
	return s.host() + "\n" + text.String() + s.lastRemedyReason()
}

// mergeEntries joins the events of two ports, each of which has only its own part of a shared entry.
func mergeEntries(all, more []history.Entry) []history.Entry {
	for _, e := range more {
		i := slices.IndexFunc(all, func(known history.Entry) bool { return known.ID == e.ID })
		switch {
		case i < 0:
			all = append(all, e)
		case !slices.Equal(all[i].Subjects, e.Subjects):
			all[i].Subjects = slices.Concat(all[i].Subjects, e.Subjects)
			all[i].Count += e.Count
		}
	}
	slices.SortFunc(all, func(a, b history.Entry) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.ID, b.ID)) })
	return all
}
