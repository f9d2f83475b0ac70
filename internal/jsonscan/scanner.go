// Package jsonscan reads the tokens of a JSON text (RFC 8259) without allocating, for the setting json of an HTTP check
// and for Lua's decoder.
//
// It accepts exactly the tokens that encoding/json accepts, which includes strings that are not UTF-8. It does not say
// what is wrong with a text: callers ask encoding/json for that, which is several times slower.
//
// The package is not meant for other programs. It is public only because its two users share no internal directory.
package jsonscan

import (
	"encoding/json"
	"strings"
)

// A Scanner reads one text. Its caller knows the grammar, and so asks for what must come next.
type Scanner struct {
	Text string

	// Offset is the end of what has been read.
	Offset int
}

// Token reads the start of a value: an opening bracket, or a whole string, number, true, false or null. It returns ""
// if anything else comes next.
func (s *Scanner) Token() string {
	s.skipSpace()
	rest := s.Text[s.Offset:]
	length := tokenLength(rest)
	s.Offset += length
	return rest[:length]
}

// Accept reads a comma, colon or closing bracket if it comes next, and reports whether it did.
func (s *Scanner) Accept(punctuation byte) bool {
	s.skipSpace()
	if s.Offset == len(s.Text) || s.Text[s.Offset] != punctuation {
		return false
	}
	s.Offset++
	return true
}

// AtEnd reports whether only white space is left.
func (s *Scanner) AtEnd() bool {
	s.skipSpace()
	return s.Offset == len(s.Text)
}

func (s *Scanner) skipSpace() {
	for s.Offset < len(s.Text) && isSpace[s.Text[s.Offset]] {
		s.Offset++
	}
}

// Unquote returns the value of a string that [Scanner.Token] has returned. The value may share the memory of the text,
// and may keep bytes that are not UTF-8.
func Unquote(token string) string {
	if strings.IndexByte(token, '\\') < 0 {
		return token[1 : len(token)-1]
	}
	var value string
	_ = json.Unmarshal([]byte(token), &value) // It cannot fail, because the token is valid.
	return value
}
