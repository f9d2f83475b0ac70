package stdlib

// This file has the decoder of release 0.15.0, whose values and errors policies rely on. It leaves the syntax to
// encoding/json. Do not change it to make a test pass.

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	lua "github.com/yuin/gopher-lua"
)

// A referenceReader converts one text to a value.
type referenceReader struct {
	codec  *jsonCodec
	state  *lua.LState
	tokens referenceTokens

	// items counts the values so far, of which there may be maxItems.
	items    int
	maxItems int
}

func referenceParse(c *jsonCodec, L *lua.LState, text string, maxItems int) (lua.LValue, error) {
	text = strings.TrimPrefix(text, "\ufeff") // Windows programs begin a text with a byte order mark.
	if !utf8.ValidString(text) {
		return nil, errorAt(text, invalidAt(text), errors.New("not UTF-8"))
	}
	r := &referenceReader{codec: c, state: L, tokens: newReferenceTokens(text), maxItems: maxItems}
	v, err := r.nextValue(0)
	if err != nil {
		return nil, err
	}
	// The syntax error may come after the end of the value.
	if r.tokens.syntaxError != nil {
		return nil, r.tokens.syntaxError
	}
	return v, nil
}

// nextValue reads a value that is inside depth arrays and objects.
func (r *referenceReader) nextValue(depth int) (lua.LValue, error) {
	token, err := r.tokens.next()
	if err != nil {
		return nil, err
	}
	return r.value(token, depth)
}

// value is like nextValue, for a value whose first token has been read.
func (r *referenceReader) value(token string, depth int) (lua.LValue, error) {
	r.items++
	if r.items > r.maxItems {
		return nil, r.errorf("more than %d values", r.maxItems)
	}
	isNested := token == "[" || token == "{"
	if isNested && depth == maxJSONDepth {
		return nil, r.errorf("more than %d levels of arrays and objects", maxJSONDepth)
	}

	switch token[0] {
	case '[':
		return r.array(depth + 1)
	case '{':
		return r.object(depth + 1)
	case '"':
		text, err := referenceUnquote(token)
		return lua.LString(text), err
	case 't':
		return lua.LTrue, nil
	case 'f':
		return lua.LFalse, nil
	case 'n':
		return r.codec.null, nil
	}
	return r.number(token)
}

func (r *referenceReader) array(depth int) (lua.LValue, error) {
	t := r.state.CreateTable(0, 0)
	t.Metatable = r.codec.array
	for i := 1; ; i++ {
		token, err := r.tokens.next()
		if err != nil || token == "]" {
			return t, err
		}
		v, err := r.value(token, depth)
		if err != nil {
			return nil, err
		}
		t.RawSetInt(i, v)
	}
}

func (r *referenceReader) object(depth int) (lua.LValue, error) {
	const usualFields = 4 // without a size, gopher-lua reserves room for 32
	t := r.state.CreateTable(0, usualFields)
	for {
		token, err := r.tokens.next()
		if err != nil || token == "}" {
			return t, err
		}
		name, err := referenceUnquote(token)
		if err != nil {
			return nil, err
		}
		if t.RawGetString(name) != lua.LNil {
			return nil, r.errorf("the name %q is repeated in one object", name)
		}
		v, err := r.nextValue(depth)
		if err != nil {
			return nil, err
		}
		t.RawSetString(name, v)
	}
}

func (r *referenceReader) number(token string) (lua.LValue, error) {
	v, err := referenceNumber(token)
	if err != nil {
		return nil, r.errorf("%w", err)
	}
	return v, nil
}

// referenceNumber returns a number, or its digits as a string if it is a whole
// number that Lua cannot hold exactly.
func referenceNumber(text string) (lua.LValue, error) {
	n, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return nil, fmt.Errorf("the number %.40s is too large", text)
	}
	if !strings.ContainsAny(text, ".eE") {
		if i, err := strconv.ParseInt(text, 10, 64); err != nil || i > maxExact || i < -maxExact {
			return lua.LString(strings.Clone(text)), nil
		}
	}
	return lua.LNumber(n), nil
}

// errorf returns an error at the end of the last token.
func (r *referenceReader) errorf(format string, values ...any) error {
	return errorAt(r.tokens.valid, r.tokens.offset, fmt.Errorf(format, values...))
}

const (
	// betweenTokens has the white space and the separators of JSON, which say nothing in a text of valid syntax.
	betweenTokens = jsonSpace + ",:"

	// afterLiteral has the characters that can follow a number, true, false or null.
	afterLiteral = betweenTokens + "]}"
)

type referenceTokens struct {
	// valid is the text up to its first syntax error.
	valid string

	// syntaxError is nil if the whole text is valid. It includes the position.
	syntaxError error

	// offset is the end of the last token that next has returned.
	offset int
}

func newReferenceTokens(text string) referenceTokens {
	if json.Valid([]byte(text)) {
		return referenceTokens{valid: text}
	}
	validLength, err := findSyntaxError(text)
	return referenceTokens{valid: text[:validLength], syntaxError: err}
}

// next returns the next token. It returns the syntax error instead if that may have cut the token short.
func (t *referenceTokens) next() (string, error) {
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

// referenceUnquote returns the value of a string token. That is always a copy, so that it does not keep the whole text
// alive.
func referenceUnquote(token string) (string, error) {
	if !strings.Contains(token, `\`) {
		return strings.Clone(token[1 : len(token)-1]), nil
	}
	var value string
	err := json.Unmarshal([]byte(token), &value)
	return value, err
}
