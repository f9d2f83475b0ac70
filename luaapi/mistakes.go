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

// Error returns one line for each mistake.
func (m *Mistakes) Error() string {
	lines := make([]string, len(m.List))
	for i, mistake := range m.List {
		lines[i] = mistake.String()
	}
	return strings.Join(lines, "\n")
}

// Excerpts returns the text of Error, with the line of each mistake and a mark under
// the wrong part.
func (m *Mistakes) Excerpts() string {
	var b strings.Builder
	for i, mistake := range m.List {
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
