package compile

import "fmt"

// A kind is the kind of a token. Keywords and operators differ by their text.
type kind uint8

const (
	endToken kind = iota // of the text
	nameToken
	keywordToken
	numberToken
	stringToken
	operatorToken
)

// A place is where a token begins. Both numbers count from 1, and col counts bytes.
type place struct{ line, col int }

// A token is a word, operator or constant.
type token struct {
	place
	text     string // as in the file
	lastLine int    // of its end; long strings can span lines
	indent   int    // spaces before the first token of its line
	kind     kind
	first    bool // the first of its line
	guessed  bool // the scanner reported a mistake in it or just before it
}

// is reports whether t is the keyword or operator s.
func (t token) is(s string) bool {
	isReserved := t.kind == keywordToken || t.kind == operatorToken
	return isReserved && t.text == s
}

// quoted returns the text of t for a message.
func (t token) quoted() string {
	const most = 40
	switch {
	case t.kind == endToken:
		return "the end of the file"
	case len(t.text) > most:
		return fmt.Sprintf("`%.*s...`", most, t.text)
	}
	return "`" + t.text + "`"
}

func isKeyword(text string) bool {
	switch text {
	case "and", "break", "do", "else", "elseif", "end", "false", "for", "function", "goto", "if", "in", "local", "nil",
		"not", "or", "repeat", "return", "then", "true", "until", "while":
		return true
	}
	return false
}
