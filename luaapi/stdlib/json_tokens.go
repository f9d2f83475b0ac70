package stdlib

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

const (
	jsonSpace = " \t\r\n"

	// betweenTokens has the white space and the separators of JSON, which say nothing in a text of valid syntax.
	betweenTokens = jsonSpace + ",:"

	// afterLiteral has the characters that can follow a number, true, false or null.
	afterLiteral = betweenTokens + "]}"
)

// jsonTokens splits a JSON text into brackets, strings and literals, and leaves it to encoding/json to check the syntax.
// [json.Decoder.Token] would do both, but it sets up a whole decoding for each name and value, which more than
// doubles the time.
type jsonTokens struct {
	// valid is the text up to its first syntax error.
	valid string

	// syntaxError is nil if the whole text is valid. It includes the position.
	syntaxError error

	// offset is the end of the last token that next has returned.
	offset int
}

func newJSONTokens(text string) jsonTokens {
	if json.Valid([]byte(text)) {
		return jsonTokens{valid: text}
	}
	validLength, err := findSyntaxError(text)
	return jsonTokens{valid: text[:validLength], syntaxError: err}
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

// next returns the next token. It returns the syntax error instead if that may have cut the token short.
func (t *jsonTokens) next() (string, error) {
	rest := strings.TrimLeft(t.valid[t.offset:], betweenTokens)
	length := tokenLength(rest)
	if length == len(rest) && t.syntaxError != nil {
		return "", t.syntaxError
	}
	t.offset = len(t.valid) - len(rest) + length
	return rest[:length], nil
}

// tokenLength returns the length of the token at the start of a text, or that of the text if the token has no end.
func tokenLength(text string) int {
	if text == "" {
		return 0
	}
	switch text[0] {
	case '[', ']', '{', '}':
		return 1
	case '"':
		return stringLength(text)
	}
	if end := strings.IndexAny(text, afterLiteral); end >= 0 {
		return end
	}
	return len(text)
}

// stringLength is [tokenLength] for a text that starts with a quotation mark.
func stringLength(text string) int {
	for i := 1; i < len(text); i++ {
		switch text[i] {
		case '"':
			return i + 1
		case '\\':
			i++
		}
	}
	return len(text)
}

// unquote returns the value of a string token. That is always a copy, so that it does not keep the whole text alive.
func unquote(token string) (string, error) {
	if !strings.Contains(token, `\`) {
		return strings.Clone(token[1 : len(token)-1]), nil
	}
	var value string
	err := json.Unmarshal([]byte(token), &value)
	return value, err
}

// errorAt adds the line and column of an offset in a text to an error. Both count from 1.
func errorAt(text string, offset int, err error) error {
	before := text[:offset]
	line := strings.Count(before, "\n") + 1
	column := len(before) - strings.LastIndexByte(before, '\n')
	return fmt.Errorf("line %d, column %d: %w", line, column, err)
}
