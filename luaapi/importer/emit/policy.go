package emit

import (
	"fmt"
	"strings"

	"luavs/ipvs"
)

// A Policy is the text of a policy in the making.
type Policy struct {
	Notes  []Note
	Advice []string // what the user does next, one line each
	Needs  Needs

	text     strings.Builder
	depth    int // open tables
	told     map[Note]bool
	services map[ipvs.ServiceKey]Position
}

// Text returns what was written.
func (p *Policy) Text() string { return p.text.String() }

// Line writes a line of code with a comment behind it, which may be empty. What is too long takes several
// lines, with the comment first.
func (p *Policy) Line(code, comment string) {
	for _, line := range p.linesOf(code, oneLine(comment)) {
		p.text.WriteString(line + "\n")
	}
}

func (p *Policy) linesOf(code, comment string) []string {
	switch {
	case code == "" && comment == "":
		return []string{""}
	case code == "":
		return wrapComment(comment, p.depth)
	case comment == "":
		return wrapCode(code, p.depth)
	}
	if whole := strings.Repeat(indentUnit, p.depth) + code + "  -- " + comment; len(whole) <= lineWidth {
		return []string{whole}
	}
	return append(wrapComment(comment, p.depth), wrapCode(code, p.depth)...)
}

// Entry writes a line of code that is an entry of the innermost table, such as a field.
func (p *Policy) Entry(code, comment string) { p.Line(code+",", comment) }

// Open writes a line that opens a table, such as "x = {".
func (p *Policy) Open(code, comment string) {
	p.Line(code, comment)
	p.depth++
}

// Close closes the table that was opened last.
func (p *Policy) Close(comment string) {
	p.depth--
	end := "}"
	if p.depth > 0 {
		end = "},"
	}
	p.Line(end, comment)
}

// Note tells what became of a line of the original, here in the policy and in p.Notes.
func (p *Policy) Note(at Position, level Level, format string, args ...any) {
	note := Note{at, level, oneLine(fmt.Sprintf(format, args...))}
	p.Notes = append(p.Notes, note)
	switch {
	case level != Impossible:
		p.Line("", note.String())
	case p.depth > 0:
		p.Entry("error "+Quote(note.String()), "")
	default:
		p.Line("error "+Quote(note.String()), "")
	}
}

// Complete reports whether the policy has all that could be imported: it has no note of level
// [Impossible].
func (p *Policy) Complete() bool {
	return len(p.notesOf(Impossible)) == 0
}
