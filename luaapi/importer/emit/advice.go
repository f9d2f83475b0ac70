package emit

import (
	"fmt"
	"slices"
	"strings"
)

// maxSubjects is how many of the irrelevant settings the report names.
const maxSubjects = 6

// Advise adds a line to p.Advice.
func (p *Policy) Advise(format string, args ...any) {
	p.Advice = append(p.Advice, oneLine(fmt.Sprintf(format, args...)))
}

// Report returns the lines for the user, the most important first: decisions, changes of behaviour, one
// line for all that is irrelevant, and the next steps.
func (p *Policy) Report() (lines []string) {
	for _, line := range grouped(p.notesOf(Impossible)) {
		lines = append(lines, line+" [the policy will not load until you decide]")
	}
	lines = append(lines, grouped(p.notesOf(Changed))...)
	if irrelevant := p.irrelevantNotes(); len(irrelevant) > 0 {
		lines = append(lines, summary(irrelevant))
	}
	if flags := p.Needs.String(); flags != "" {
		lines = append(lines, oneLine("the policy needs permissions: give luavs the flags"+flags))
	}
	return append(lines, p.Advice...)
}

// irrelevantNotes returns the notes on what was left out. A subject that also needs a decision is not without effect.
func (p *Policy) irrelevantNotes() []Note {
	undecided := map[string]bool{}
	for _, note := range p.notesOf(Impossible) {
		undecided[subjectOf(note)] = true
	}
	return slices.DeleteFunc(p.notesOf(LeftOut), func(note Note) bool { return undecided[subjectOf(note)] })
}

func (p *Policy) notesOf(level Level) []Note {
	return slices.DeleteFunc(slices.Clone(p.Notes), func(n Note) bool { return n.Level != level })
}

// grouped returns one line for all notes that say the same about the same directive, whatever its values. By
// convention, a note has the form "directive values: explanation". The policy has every note in its place.
func grouped(notes []Note) (lines []string) {
	type kind struct{ directive, explanation string }
	var kinds []kind
	alike := map[kind][]Note{}
	for _, note := range notes {
		subject, explanation, found := strings.Cut(note.Text, ": ")
		k := kind{subject, explanation}
		if found {
			k.directive, _, _ = strings.Cut(subject, " ")
		}
		if alike[k] == nil {
			kinds = append(kinds, k)
		}
		alike[k] = append(alike[k], note)
	}
	for _, k := range kinds {
		line := alike[k][0].String()
		if more := len(alike[k]) - 1; more > 0 {
			line += fmt.Sprintf(" (and %d more like it, marked in the policy)", more)
		}
		lines = append(lines, line)
	}
	return lines
}

// subjectOf returns what a note is about. By convention, that is its first word.
func subjectOf(note Note) string {
	word, _, _ := strings.Cut(note.Text, " ")
	return strings.TrimRight(word, ":,")
}

// summary names what was left out. It has each directive in full, because the first word alone, such as "bind" or
// "timeout", may also begin a line that was imported. A note may list several.
func summary(leftOut []Note) string {
	var subjects []string
	for _, note := range leftOut {
		directives, _, _ := strings.Cut(note.Text, ": ")
		subjects = append(subjects, strings.Split(directives, ", ")...)
	}
	subjects = distinct(subjects)
	if len(subjects) > maxSubjects {
		subjects = append(subjects[:maxSubjects], "and more")
	}
	return "not imported, because they would have no effect (see the comments in the policy): " + strings.Join(subjects, ", ")
}
