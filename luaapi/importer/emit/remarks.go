package emit

import (
	"fmt"
	"strings"
)

// Remarks are comments and notes that wait for their place in the policy. A comment has no position.
type Remarks []Note

// Comment adds a comment of the original, unless it is empty.
func (r *Remarks) Comment(text string) {
	text = strings.Trim(text, "# \t\r\n")
	if text != "" {
		*r = append(*r, Note{Text: text})
	}
}

// Note adds a note, see [Policy.Note].
func (r *Remarks) Note(at Position, level Level, format string, args ...any) {
	*r = append(*r, Note{at, level, fmt.Sprintf(format, args...)})
}

// Take returns the remarks, and leaves none.
func (r *Remarks) Take() (all Remarks) {
	all, *r = *r, nil
	return all
}

// Remarks writes comments and notes. A note that the policy has already is left out: one line of the
// original may apply to many servers.
func (p *Policy) Remarks(all Remarks) {
	if p.told == nil {
		p.told = map[Note]bool{}
	}
	for _, r := range all {
		switch {
		case r.At == Position{}:
			p.Line("", r.Text)
		case !p.told[r]:
			p.told[r] = true
			p.Note(r.At, r.Level, "%s", r.Text)
		}
	}
}
