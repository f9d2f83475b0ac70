package draft

import (
	"fmt"
	"regexp"
	"strings"
)

// Remarks are comments and notes that wait for their place in the policy. A comment has no position.
type Remarks []Note

// Comment adds a comment of the original, unless it is empty.
func (r *Remarks) Comment(text string) {
	if text = strings.Trim(text, "# \t\r\n"); text != "" {
		*r = append(*r, Note{Text: text})
	}
}

// Note adds a note, see [Policy.Note].
func (r *Remarks) Note(at Position, level Level, format string, args ...any) {
	*r = append(*r, Note{at, level, fmt.Sprintf(format, args...)})
}

// Expression returns a regular expression of Perl's kind, and adds a note if checks cannot use it.
func (r *Remarks) Expression(at Position, text string) string {
	if _, err := regexp.Compile(text); err != nil {
		r.Note(at, Impossible, "%v: write the expression for RE2, which has no lookaround and no back references", err)
	}
	return text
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
