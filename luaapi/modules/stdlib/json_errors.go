package stdlib

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"
)

const jsonSpace = " \t\r\n"

// errSyntax stands for any syntax error, until [findSyntaxError] describes it.
var errSyntax = errors.New("invalid JSON")

// errNoValue says that a text is JSON, but has nothing at a path.
var errNoValue = errors.New("no such value")

// firstError returns the error of a text at which decoding has stopped. A problem other than errSyntax is about the
// token that ends at the offset. It counts only if that token is complete, because a syntax error may have cut it short.
func firstError(text string, offset int, problem error) error {
	if json.Valid([]byte(text)) {
		return errorAt(text, offset, problem)
	}
	validLength, syntaxError := findSyntaxError(text)
	if errors.Is(problem, errSyntax) || offset >= validLength {
		return syntaxError
	}
	return errorAt(text, offset, problem)
}

// findSyntaxError returns how much of an invalid text is valid, and an error with the position of the rest.
func findSyntaxError(text string) (validLength int, err error) {
	decoder := json.NewDecoder(strings.NewReader(text))
	err = decoder.Decode(new(json.RawMessage))
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		// The offset includes the invalid character.
		validLength = int(syntax.Offset) - 1
		return validLength, errorAt(text, validLength, err)
	}
	if err != nil {
		return len(text), errorAt(text, len(text), errors.New("the text ends too soon"))
	}

	// The first value is valid, so something must follow it.
	validLength = int(decoder.InputOffset())
	_, err = decoder.Token()
	if _, isSyntax := errors.AsType[*json.SyntaxError](err); !isSyntax {
		err = errors.New("more text after the value")
	}

	// The position is the end of a valid token, or the start of an invalid one. From Go 1.27 on, the decoder stops
	// before the white space that precedes an invalid token.
	rest := strings.TrimLeft(text[validLength:], jsonSpace)
	offset := max(int(decoder.InputOffset()), len(text)-len(rest))
	return validLength, errorAt(text, offset, err)
}

// encodingError returns an error unless the part of a text between two offsets is UTF-8.
func encodingError(text string, start, end int) error {
	part := text[start:end]
	if utf8.ValidString(part) {
		return nil
	}
	return errorAt(text, start+invalidAt(part), errors.New("not UTF-8"))
}

// invalidAt returns the offset of the first byte that is not UTF-8.
func invalidAt(text string) int {
	for i, r := range text {
		if r == utf8.RuneError && !strings.HasPrefix(text[i:], "\uFFFD") {
			return i
		}
	}
	return len(text)
}

// errorAt adds the line and column of an offset in a text to an error. Both count from 1.
func errorAt(text string, offset int, err error) error {
	before := text[:offset]
	line := strings.Count(before, "\n") + 1
	column := len(before) - strings.LastIndexByte(before, '\n')
	return fmt.Errorf("line %d, column %d: %w", line, column, err)
}
