package cli

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"luavs/cmd/luavs/terminal"
	"luavs/engine/model/history"
	"luavs/engine/status"
	"luavs/engine/status/phrase"
	"luavs/engine/status/summary"
)

// maxServiceNames limits the virtual servers in the first line of an answer, in bytes.
const maxServiceNames = 60

// printHeadline begins the answer in a terminal with the name and the cause, in the words of the status.
func (s serverStory) printHeadline(w *page, now time.Time) {
	oldest, newest := s.line.Since, s.line.Since
	for _, port := range s.allPorts() {
		oldest = slices.MinFunc([]time.Time{oldest, port.line.Since}, time.Time.Compare)
		newest = slices.MaxFunc([]time.Time{newest, port.line.Since}, time.Time.Compare)
	}
	title := w.domain.Trim(s.line.Name) + " " + s.line.State
	if !oldest.IsZero() {
		title += " for " + spanOfAges(oldest, newest, now)
	}
	rest := " in " + s.servicesText()
	if s.line.Note != "" {
		rest += ": " + s.line.Note
	}
	w.printTitled(s.line.Condition, title, rest)
}

// servicesText names the virtual servers of all ports.
func (s serverStory) servicesText() string {
	var services []string
	for _, port := range s.allPorts() {
		services = append(services, port.Name)
	}
	return phrase.ListWithin(slices.Compact(services), maxServiceNames)
}

// spanOfAges gives two ages only if they differ by more than the checks of one machine usually do.
func spanOfAges(oldest, newest, now time.Time) string {
	const usualGap = 10 * time.Second
	if newest.Sub(oldest) <= usualGap || since(newest, now) == since(oldest, now) {
		return since(oldest, now)
	}
	return since(newest, now) + " to " + since(oldest, now)
}

// printBriefRules prints what would end each rule. A refusal of fail_open gets its text too, unless the first line has it.
func (s serverStory) printBriefRules(w *page) {
	isAffected := slices.ContainsFunc(s.Related, isOutage)
	rules := slices.DeleteFunc(slices.Clone(s.Server.Why), func(r status.Reason) bool { return summary.IsObviousRefusal(r) && !isAffected })
	isKeptOut := !s.Serving && s.line.Clients != ""
	if isKeptOut && len(rules) == 1 {
		terminal.Fprintf(w, "  It gets no clients until %s (rule %s).\n", rules[0].Until, rules[0].Rule)
		return
	}
	s.printRotation(w)
	for _, r := range rules {
		if summary.IsRefusal(r) && !strings.Contains(s.line.Note, r.Text) {
			terminal.Fprintf(w, "  %s.\n", r.Text)
		}
		printRule(w, r)
	}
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
