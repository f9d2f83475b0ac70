package policy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"luavs/internal/files/regularfile"
)

// A LoadError is one error in a policy file.
type LoadError struct {
	File string

	// Line is counted from 1. It is 0 if the error does not belong to a particular line.
	Line int

	// Text says what is wrong, and what to write instead.
	Text string

	// excerpt shows the line of source code, with a marker under the offending part. It may be empty.
	excerpt string

	// row describes the row of a CSV file that the code was working on. It may be empty.
	row string
}

// String formats the error with its position, as in "policy.lua:12: unknown field ...".
func (m LoadError) String() string {
	text := m.Text
	if m.row != "" {
		text += " (" + m.row + ")"
	}
	if m.Line == 0 {
		return m.File + ": " + text
	}
	return fmt.Sprintf("%s:%d: %s", m.File, m.Line, text)
}

// LoadErrors is the error for a policy that cannot be loaded.
type LoadErrors struct {
	// List holds all errors that were found, sorted by file and line.
	List []LoadError

	// Files are the other files that the policy read or tried to read. Loading it again is pointless until the policy
	// or one of these files has changed.
	Files []regularfile.FolderFile

	// NoServices is true if the file has run to its end without calling virtual_server or data.follow.
	NoServices bool
}

// maxRepeats is how often a message may occur in one file before all its occurrences are collapsed into one line.
const maxRepeats = 5

// collapsed returns the errors to print. A message that occurs more than [maxRepeats] times in a file, as is common in
// generated files, appears only once with a count, so that it does not bury the others.
func (m *LoadErrors) collapsed() []LoadError {
	type message struct{ file, text string }
	counts := map[message]int{}
	for _, mistake := range m.List {
		counts[message{mistake.File, mistake.Text}]++
	}

	var list []LoadError
	isCollapsed := map[message]bool{}
	for _, mistake := range m.List {
		key := message{mistake.File, mistake.Text}
		if isCollapsed[key] {
			continue
		}
		if counts[key] > maxRepeats {
			mistake.Text += fmt.Sprintf(" (the same error occurs %d more times)", counts[key]-1)
			isCollapsed[key] = true
		}
		list = append(list, mistake)
	}
	return list
}

// Error returns one line for each error. An error that is repeated many times gets a single line with a count.
func (m *LoadErrors) Error() string {
	var lines []string
	for _, mistake := range m.collapsed() {
		lines = append(lines, mistake.String())
	}
	return strings.Join(lines, "\n")
}

// Excerpts is like Error, but follows each error with its line of source code and a marker under the offending part.
func (m *LoadErrors) Excerpts() string {
	var b strings.Builder
	for i, mistake := range m.collapsed() {
		if i > 0 {
			b.WriteString("\n")
		}
		fmt.Fprintln(&b, mistake)
		if mistake.excerpt != "" {
			fmt.Fprintln(&b, mistake.excerpt)
		}
	}
	return b.String()
}

// sortAndDeduplicate sorts the errors by file and line, and removes duplicates, such as a loop in the policy produces.
func (m *LoadErrors) sortAndDeduplicate() {
	slices.SortStableFunc(m.List, func(a, b LoadError) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line))
	})
	seen := map[LoadError]bool{}
	m.List = slices.DeleteFunc(m.List, func(mistake LoadError) bool {
		// If all rows of a CSV file cause the same error, the first row stands for them.
		mistake.row = ""
		isDuplicate := seen[mistake]
		seen[mistake] = true
		return isDuplicate
	})
}
