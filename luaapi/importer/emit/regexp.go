package emit

import (
	"regexp"
	"strings"
)

// The parts of a regular expression in which a $ stands for itself.
const (
	quotedText       = `\\Q.*?(\\E|$)`                    // \Q$\E, whose end may be missing
	escapedCharacter = `\\.`                              // \$
	characterClass   = `\[\^?\]?(\[:\w+:\]|\\.|[^\]])*\]` // [$], also with a leading ] or with [:alpha:]
)

const (
	endAnchor = "$"

	// perlEndAnchor matches in RE2 where $ does in Perl: at the end, and before a last newline.
	perlEndAnchor = `\n?$`
)

// dollarContext finds each anchor at the end, and skips the parts in which a $ is none.
var dollarContext = regexp.MustCompile(strings.Join(
	[]string{quotedText, escapedCharacter, characterClass, regexp.QuoteMeta(endAnchor)}, "|"))

// multilineFlag finds a group such as (?im), after which $ means the same in Perl and in RE2.
var multilineFlag = regexp.MustCompile(`\(\?[a-zA-Z]*m`)

// FromPerl returns a regular expression of Perl or PCRE for RE2. It changes only the anchor $, because RE2 would
// accept that with another meaning: a response that ends with a newline would no longer match.
func FromPerl(expression string) string {
	if multilineFlag.MatchString(expression) {
		return expression
	}
	return dollarContext.ReplaceAllStringFunc(expression, func(part string) string {
		if part == endAnchor {
			return perlEndAnchor
		}
		return part
	})
}

// Expression returns [FromPerl] of a regular expression, and adds a note if checks cannot use it.
func (r *Remarks) Expression(at Position, text string) string {
	if _, err := regexp.Compile(text); err != nil {
		r.Note(at, Impossible, "%v: write the expression for RE2, which has no lookaround and no back references", err)
	}
	return FromPerl(text)
}
