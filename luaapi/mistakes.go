package luaapi

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"luavs/luaapi/beside"
)

// A Mistake is one thing that is wrong with a policy file.
type Mistake struct {
	File string
	Line int    // from 1; 0 if it belongs to no line
	Text string // what is wrong, and what to write instead

	excerpt string
}

// String returns "policy.lua:12: unknown field ...".
func (m Mistake) String() string {
	if m.Line == 0 {
		return m.File + ": " + m.Text
	}
	return fmt.Sprintf("%s:%d: %s", m.File, m.Line, m.Text)
}

// Mistakes is the error of a policy that cannot be loaded. It has all mistakes that
// were found, sorted by file and line.
type Mistakes struct {
	List []Mistake

	// Files are the other files that the policy read or tried to read. Loading again is
	// useless until one of them, or the policy, has changed.
	Files []beside.File
}

// maxRepeats is how often a file can have the same error before only the first one is printed.
const maxRepeats = 5

// printed returns the errors to print. One that a file repeats many times, as a generated file does, appears once
// with a count, so that it does not hide the others.
func (m *Mistakes) printed() (list []Mistake) {
	type kind struct{ file, text string }
	counts, isPrinted := map[kind]int{}, map[kind]bool{}
	for _, mistake := range m.List {
		counts[kind{mistake.File, mistake.Text}]++
	}
	for _, mistake := range m.List {
		k := kind{mistake.File, mistake.Text}
		if isPrinted[k] {
			continue
		}
		if counts[k] > maxRepeats {
			mistake.Text += fmt.Sprintf(" (the same error occurs %d more times)", counts[k]-1)
			isPrinted[k] = true
		}
		list = append(list, mistake)
	}
	return list
}

// Error returns one line for each mistake, or for all that repeat it many times.
func (m *Mistakes) Error() string {
	var lines []string
	for _, mistake := range m.printed() {
		lines = append(lines, mistake.String())
	}
	return strings.Join(lines, "\n")
}

// Excerpts returns the text of Error, with the line of each mistake and a mark under
// the wrong part.
func (m *Mistakes) Excerpts() string {
	var b strings.Builder
	for i, mistake := range m.printed() {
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

// sorted sorts the mistakes and removes duplicates.
func (m *Mistakes) sorted() *Mistakes {
	slices.SortStableFunc(m.List, func(a, b Mistake) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line))
	})
	seen := map[Mistake]bool{}
	m.List = slices.DeleteFunc(m.List, func(mistake Mistake) (again bool) {
		again, seen[mistake] = seen[mistake], true
		return again
	})
	return m
}
