package compile

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

var operators = []string{"...", "..", "==", "~=", "<=", ">=", "::"}

// foreignOperators are operators of other languages and characters of word processors.
// After the report, scanning continues as if the text were the one in is.
var foreignOperators = []struct{ text, is, hint string }{
	{"!=", "~=", "\"not equal\" is written `~=`"},
	{"!", "not", "\"not\" is written `not`"},
	{"&&", "and", "\"and\" is written `and`"},
	{"||", "or", "\"or\" is written `or`"},
	{"&", "*", "Lua has no bitwise operators"},
	{"|", "*", "Lua has no bitwise operators"},
	{"?", "", "a ? b : c is written a and b or c"},
	{"~", "", "\"not equal\" is written `~=`; Lua has no bitwise operators"},
	{"\u00a0", "", "this is a no-break space, which only looks like a normal space"},
	{"\ufeff", "", "this is a byte order mark, which does not belong here"},
}

// typographicQuotes are the quotes of word processors.
const typographicQuotes = "“”„‘’"

// operator scans an operator, or reports what is at pos instead.
func (s *scanner) operator(col int) {
	rest := s.src[s.pos:]
	for _, op := range operators {
		if strings.HasPrefix(rest, op) {
			s.pos += len(op)
			s.add(operatorToken, op, s.line, col)
			return
		}
	}
	if strings.IndexByte("+-*/%^#<>=(){}[];:,.", rest[0]) >= 0 {
		s.pos++
		s.add(operatorToken, rest[:1], s.line, col)
		return
	}
	s.foreignOperator(rest, col)
}

// foreignOperator reports and skips the invalid text at the start of rest.
func (s *scanner) foreignOperator(rest string, col int) {
	for _, x := range foreignOperators {
		if strings.HasPrefix(rest, x.text) {
			s.fail(s.line, col, strconv.Quote(x.text)+" is not Lua", x.hint)
			s.pos += len(x.text)
			s.addReplacement(x.is, col)
			return
		}
	}
	switch r, size := utf8.DecodeRuneInString(rest); {
	case r == 0:
		s.fail(s.line, col, `"\x00" is not Lua`, "the file is not text, or is UTF-16 without a byte order mark; save it as UTF-8")
		s.pos = len(s.src)
	case strings.ContainsRune(typographicQuotes, r):
		s.typographicString(r, size, col)
	default:
		s.fail(s.line, col, strconv.QuoteRune(r)+" is not Lua", "")
		s.pos += size
		s.guessed = true
	}
}

// addReplacement adds the token that was probably intended.
func (s *scanner) addReplacement(text string, col int) {
	switch {
	case text == "":
		s.guessed = true
	case isKeyword(text):
		s.add(keywordToken, text, s.line, col)
	default:
		s.add(operatorToken, text, s.line, col)
	}
}

// typographicString scans a string in typographic quotes, which ends on the same line.
func (s *scanner) typographicString(r rune, size, col int) {
	hint := "quotes are written `\"`"
	if strings.ContainsRune("‘’", r) {
		hint = "quotes are written `'`"
	}
	s.fail(s.line, col, strconv.Quote(string(r))+" is not Lua", hint)
	from := s.pos
	line, _, _ := strings.Cut(s.src[from:], "\n")
	s.pos += size
	if end := strings.IndexAny(line[size:], typographicQuotes); end >= 0 {
		_, last := utf8.DecodeRuneInString(line[size+end:])
		s.pos += end + last
	} else {
		s.pos, s.guessed = from+len(line), true
	}
	s.add(stringToken, s.src[from:s.pos], s.line, col)
}
