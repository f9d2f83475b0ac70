package emit

import (
	"fmt"
	"regexp"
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

// Expression returns [FromPerl] of a regular expression, and adds a note if checks cannot use it.
func (r *Remarks) Expression(at Position, text string) string {
	if _, err := regexp.Compile(text); err != nil {
		r.Note(at, Impossible, "%v: write the expression for RE2, which has no lookaround and no back references", err)
	}
	return FromPerl(text)
}

var (
	// expressionPart matches what may contain a $ that is no anchor, or else an anchor.
	expressionPart = regexp.MustCompile(`\\Q.*?(\\E|$)|\\.|\[\^?\]?(\[:\w+:\]|\\.|[^\]])*\]|\$`)
	isMultiline    = regexp.MustCompile(`\(\?[a-zA-Z]*m`).MatchString
)

// FromPerl returns an expression of Perl or PCRE for RE2, whose $ does not match before a last newline.
func FromPerl(text string) string {
	if isMultiline(text) {
		return text
	}
	return expressionPart.ReplaceAllStringFunc(text, func(part string) string {
		if part == "$" {
			return `\n?$`
		}
		return part
	})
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
