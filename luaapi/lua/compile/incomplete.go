package compile

import (
	"slices"
	"strings"
)

// IsIncomplete reports whether code that is being typed must go on in another line: it ends inside a block, a bracket
// or a long string, or after a word that needs a value.
func IsIncomplete(code string) bool {
	s := scanAll(code)
	if len(s.errs) > 0 {
		// Further lines can close a long bracket, but cannot correct any other error.
		return s.endsInLongBracket && len(s.errs) == 1
	}
	tokens := s.tokens[:len(s.tokens)-1]
	var open []token
	for _, t := range tokens {
		last := len(open) - 1
		switch {
		case t.is("do") && last >= 0 && open[last].isOneOf("for while"):
			open[last] = t
		case t.isOneOf("for while do function if repeat ( [ {"):
			open = append(open, t)
		case !t.isOneOf("end until ) ] }"):
		case last < 0:
			return false
		default:
			open = open[:last]
		}
	}
	const needValue = "and or not local until = , . : .. + - * / % ^ # == ~= < <= > >="
	lacksValue := len(tokens) > 0 && tokens[len(tokens)-1].isOneOf(needValue)
	return len(open) > 0 || lacksValue
}

// JoinLines returns typed code as one line. It fails if that changes the meaning, as after a comment or in a long string.
func JoinLines(code string) (line string, ok bool) {
	line = strings.ReplaceAll(code, "\n", " ")
	before, _ := scan(code)
	after, _ := scan(line)
	return line, slices.EqualFunc(before, after, func(a, b token) bool { return a.text == b.text })
}

func (t token) isOneOf(words string) bool { return slices.ContainsFunc(strings.Fields(words), t.is) }
