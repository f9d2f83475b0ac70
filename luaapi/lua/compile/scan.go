package compile

import (
	"errors"
	"strconv"
	"strings"
	"unicode/utf8"
)

// A scanner splits a text into tokens.
type scanner struct {
	src     string
	pos     int // of the next byte
	line    int
	begin   int // offset of the current line
	tokens  []token
	errs    []*Error
	guessed bool // a mistake was reported since the last token

	// endsInLongBracket is true if the text ends inside a long string or comment. That is then the last of errs.
	endsInLongBracket bool

	hexEscapes    []int // offset of each \x
	falseBrackets []int // offsets of the [ of line comments that begin with --[=
}

// scan returns the tokens of src and the mistakes. The last token is the end.
func scan(src string) ([]token, []*Error) {
	s := scanAll(src)
	return s.tokens, s.errs
}

func scanAll(src string) *scanner {
	const bytesPerToken = 4 // in a dense list of declarations
	s := &scanner{src: src, line: 1, tokens: make([]token, 0, 16+len(src)/bytesPerToken)}
	for len(s.errs) < maxErrors && s.next() {
	}
	s.guessed = s.guessed || len(s.errs) == maxErrors // not the real end of the text
	s.add(endToken, "", s.line, s.pos-s.begin+1)
	return s
}

// next scans one token, space or comment. It returns false at the end.
func (s *scanner) next() bool {
	if s.pos >= len(s.src) {
		return false
	}
	from, line, col := s.pos, s.line, s.pos-s.begin+1
	switch c := s.src[s.pos]; {
	case c == '\n' || c == '\r':
		s.newline()
	case c == ' ' || c == '\t':
		s.pos++
	case strings.HasPrefix(s.src[s.pos:], "--"):
		s.comment()
	case isLetter(c):
		s.word()
		k := nameToken
		if isKeyword(s.src[from:s.pos]) {
			k = keywordToken
		}
		s.add(k, s.src[from:s.pos], line, col)
	case isDigit(c), c == '.' && isDigit(s.peek(1)):
		s.number(col)
		s.add(numberToken, s.src[from:s.pos], line, col)
	case c == '"' || c == '\'':
		s.quoted(c, col)
		s.add(stringToken, s.src[from:s.pos], line, col)
	case c == '[' && s.longLevel() >= 0:
		s.long("long string", line, col)
		s.add(stringToken, s.src[from:s.pos], line, col)
	default:
		s.operator(col)
	}
	return true
}

func (s *scanner) add(k kind, text string, line, col int) {
	t := token{kind: k, text: text, place: place{line, col}, lastLine: s.line, guessed: s.guessed}
	s.guessed = false
	if n := len(s.tokens); n == 0 || s.tokens[n-1].lastLine < line {
		t.first = true
		t.indent = col - 1
	} else {
		t.indent = s.tokens[n-1].indent
	}
	s.tokens = append(s.tokens, t)
}

// fail reports the first mistake of each line.
func (s *scanner) fail(line, col int, message, hint string) {
	if n := len(s.errs); n == 0 || s.errs[n-1].Line != line {
		s.errs = append(s.errs, &Error{Line: line, Column: col, Message: message, Hint: hint})
	}
}

func (s *scanner) peek(n int) byte {
	if s.pos+n < len(s.src) {
		return s.src[s.pos+n]
	}
	return 0
}

// newline skips the end of a line, which may have two bytes.
func (s *scanner) newline() {
	c := s.src[s.pos]
	s.pos++
	next := s.peek(0)
	endsLine := next == '\n' || next == '\r'
	if endsLine && next != c {
		s.pos++
	}
	s.line++
	s.begin = s.pos
}

func (s *scanner) comment() {
	line, col := s.line, s.pos-s.begin+1
	s.pos += 2
	if s.peek(0) == '[' && s.longLevel() >= 0 {
		s.long("comment", line, col)
		return
	}
	if s.peek(0) == '[' && s.peek(1) == '=' {
		s.falseBrackets = append(s.falseBrackets, s.pos)
	}
	for s.pos < len(s.src) && s.src[s.pos] != '\n' && s.src[s.pos] != '\r' {
		s.pos++
	}
}

func (s *scanner) word() {
	for isLetter(s.peek(0)) || isDigit(s.peek(0)) {
		s.pos++
	}
}

// longLevel returns the number of "=" in the long bracket at pos, or -1 if there is none.
func (s *scanner) longLevel() int {
	n := 1
	for s.peek(n) == '=' {
		n++
	}
	if s.peek(n) != '[' {
		return -1
	}
	return n - 1
}

// long scans a long string or comment. Its bracket is at pos.
func (s *scanner) long(what string, line, col int) {
	level := s.longLevel()
	closer := "]" + strings.Repeat("=", level) + "]"
	s.pos += level + 2
	for s.pos < len(s.src) {
		switch c := s.src[s.pos]; {
		case c == '\n' || c == '\r':
			s.newline()
		case c == ']' && strings.HasPrefix(s.src[s.pos:], closer):
			s.pos += len(closer)
			return
		default:
			s.pos++
		}
	}
	s.guessed = true
	s.endsInLongBracket = true
	s.fail(line, col, "the "+what+" that begins here is not closed", "`"+closer+"` is missing")
}

// quoted scans a string in quotes.
func (s *scanner) quoted(quote byte, col int) {
	line := s.line
	for s.pos++; s.pos < len(s.src); s.pos++ {
		switch s.src[s.pos] {
		case quote:
			s.pos++
			return
		case '\n', '\r':
			s.guessed = true
			s.fail(line, col, "the string that begins here is not closed on its line", "`"+string(quote)+"` is missing")
			return
		case '\\':
			s.escape()
		}
	}
	s.pos = min(s.pos, len(s.src)) // a backslash may be the last byte
	s.guessed = true
	s.fail(line, col, "the string that begins here is not closed", "`"+string(quote)+"` is missing")
}

// escape skips all but the last byte of the escape sequence at pos.
func (s *scanner) escape() {
	col := s.pos - s.begin + 1
	s.pos++
	switch c := s.peek(0); {
	case c == '\n' || c == '\r':
		s.newline()
		s.pos--
	case isDigit(c):
		n := s.pos
		for s.pos-n < 2 && isDigit(s.peek(1)) {
			s.pos++
		}
		if code, _ := strconv.Atoi(s.src[n : s.pos+1]); code > 255 {
			s.fail(s.line, col, "`\\"+s.src[n:s.pos+1]+"` is not a character: \\ddd goes up to 255", "")
		}
	case c == 'x':
		if _, ok := hexEscape(s.src[s.pos-1:]); !ok {
			s.fail(s.line, col, "`\\x` needs two hexadecimal digits", "write `\\\\` for a backslash, or put the text in [[ ]]")
		}
		s.hexEscapes = append(s.hexEscapes, s.pos-1)
	case isLetter(c) && strings.IndexByte("abfnrtv", c) < 0:
		s.fail(s.line, col, "Lua has no escape `\\"+string(c)+"`", "write `\\\\` for a backslash, or put the text in [[ ]]")
	}
}

// number scans and checks a number.
func (s *scanner) number(col int) {
	from := s.pos
	for isLetter(s.peek(0)) || isDigit(s.peek(0)) || s.peek(0) == '.' {
		s.pos++
		exp := s.src[s.pos-1] | 0x20
		signFollows := s.peek(0) == '+' || s.peek(0) == '-'
		if exp == 'e' && signFollows && !isHex(s.src[from:s.pos]) {
			s.pos++
		}
	}
	lit := s.src[from:s.pos]
	if _, ok := numberValue(lit); ok {
		return
	}
	hint := ""
	switch {
	case strings.Contains(lit, ".."):
		hint = "a space is missing before `..`; a range is written for i = 1, 3 do"
	case strings.Count(lit, ".") > 1:
		hint = "an address is a string: put it in quotes"
	case strings.HasSuffix(lit, "s") || strings.HasSuffix(lit, "m") || strings.HasSuffix(lit, "h"):
		hint = "a duration is a string: \"" + lit + "\""
	}
	s.fail(s.line, col, "`"+lit+"` is not a number", hint)
}

func isHex(lit string) bool { return len(lit) > 1 && lit[0] == '0' && lit[1]|0x20 == 'x' }

// numberValue returns the value of a number, or false if it is invalid or too large.
func numberValue(lit string) (float64, bool) {
	if isHex(lit) {
		n, err := strconv.ParseUint(lit[2:], 16, 64)
		return float64(n), err == nil
	}
	for i := range lit {
		isExponent := lit[i] == 'e' || lit[i] == 'E'
		if isLetter(lit[i]) && !isExponent {
			return 0, false
		}
	}
	n, err := strconv.ParseFloat(lit, 64)
	return n, err == nil || errors.Is(err, strconv.ErrRange) // 1e309 is infinite
}

func isLetter(c byte) bool {
	isInAlphabet := 'a' <= c|0x20 && c|0x20 <= 'z'
	return isInAlphabet || c == '_'
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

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
