package stdlib

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/httpcheck"
	"luavs/internal/jsonscan"
	"luavs/luaapi/lua/vm"
)

// Decoding accepts a single JSON value in UTF-8. A syntax error names the line and the column.

// byteOrderMark is what Windows programs begin a text with.
const byteOrderMark = "\ufeff"

// A jsonReader converts one text to a value.
type jsonReader struct {
	codec  *jsonCodec
	state  *lua.LState
	tokens jsonscan.Scanner

	// items counts the values so far, of which there may be maxItems.
	items    int
	maxItems int
}

// decode returns the value of a JSON text. The text must be a single value in UTF-8, and
// no object may repeat a name.
func (c *jsonCodec) decode(L *lua.LState, text string) (lua.LValue, error) {
	vm.Work(L, len(text))
	if len(text) > maxJSON {
		return nil, fmt.Errorf("the text is %d bytes long, want at most %d", len(text), maxJSON)
	}
	return c.parse(L, text, maxJSONItems)
}

// parse needs no VM lock: it only creates tables, which does not touch the state.
func (c *jsonCodec) parse(L *lua.LState, text string, maxItems int) (lua.LValue, error) {
	text = strings.TrimPrefix(text, byteOrderMark)
	return c.parsePart(L, text, 0, len(text), maxItems)
}

// parseAt is like parse, but converts only the value at a path. The rest of the text needs only valid syntax, as for
// the field json of check.http.
func (c *jsonCodec) parseAt(L *lua.LState, text string, path httpcheck.JSONPath, maxItems int) (lua.LValue, error) {
	text = strings.TrimPrefix(text, byteOrderMark)
	start, end, isJSON := path.Find(text)
	if !isJSON {
		_, err := findSyntaxError(text)
		return nil, cmp.Or(encodingError(text, 0, len(text)), err)
	}
	if start == end {
		return nil, errNoValue
	}
	return c.parsePart(L, text, start, end, maxItems)
}

// parsePart converts the value between two offsets of a text. Positions in errors count from the start of the text.
func (c *jsonCodec) parsePart(L *lua.LState, text string, start, end, maxItems int) (lua.LValue, error) {
	if err := encodingError(text, start, end); err != nil {
		return nil, err
	}
	r := jsonReader{codec: c, state: L, tokens: jsonscan.Scanner{Text: text[:end], Offset: start}, maxItems: maxItems}
	v, err := r.value(0)
	if err == nil && !r.tokens.AtEnd() {
		err = errSyntax
	}
	if err != nil {
		return nil, firstError(text, r.tokens.Offset, err)
	}
	return v, nil
}

// value reads a value that is inside depth arrays and objects.
func (r *jsonReader) value(depth int) (lua.LValue, error) {
	token := r.tokens.Token()
	if token == "" {
		return nil, errSyntax
	}
	r.items++
	if r.items > r.maxItems {
		return nil, fmt.Errorf("more than %d values", r.maxItems)
	}
	isNested := token == "[" || token == "{"
	if isNested && depth == maxJSONDepth {
		return nil, fmt.Errorf("more than %d levels of arrays and objects", maxJSONDepth)
	}

	switch token[0] {
	case '[':
		return r.array(depth + 1)
	case '{':
		return r.object(depth + 1)
	case '"':
		return lua.LString(unquote(token)), nil
	case 't':
		return lua.LTrue, nil
	case 'f':
		return lua.LFalse, nil
	case 'n':
		return r.codec.null, nil
	}
	return jsonNumber(token)
}

// usualSize is the room in a new array or object. Without a size, gopher-lua reserves room for 32 entries.
const usualSize = 4

func (r *jsonReader) array(depth int) (lua.LValue, error) {
	if r.tokens.Accept(']') {
		return r.newArray(0), nil // Room for entries would count against the policy's memory.
	}
	t := r.newArray(usualSize)
	for i := 1; !r.tokens.Accept(']'); i++ {
		if i > 1 && !r.tokens.Accept(',') {
			return nil, errSyntax
		}
		v, err := r.value(depth)
		if err != nil {
			return nil, err
		}
		t.RawSetInt(i, v)
	}
	return t, nil
}

func (r *jsonReader) newArray(size int) *lua.LTable {
	t := r.state.CreateTable(size, 0)
	t.Metatable = r.codec.array
	return t
}

func (r *jsonReader) object(depth int) (lua.LValue, error) {
	t := r.state.CreateTable(0, usualSize)
	for i := 1; !r.tokens.Accept('}'); i++ {
		if i > 1 && !r.tokens.Accept(',') {
			return nil, errSyntax
		}
		token := r.tokens.Token()
		if !strings.HasPrefix(token, `"`) {
			return nil, errSyntax
		}
		name := unquote(token)
		if t.RawGetString(name) != lua.LNil {
			return nil, fmt.Errorf("the name %q is repeated in one object", name)
		}
		if !r.tokens.Accept(':') {
			return nil, errSyntax
		}
		v, err := r.value(depth)
		if err != nil {
			return nil, err
		}
		t.RawSetString(name, v)
	}
	return t, nil
}

// unquote returns the value of a string token. That is always a copy, so that it does not keep the whole text alive.
func unquote(token string) string { return strings.Clone(jsonscan.Unquote(token)) }

// jsonNumber returns a number, or its digits as a string if it is a whole
// number that Lua cannot hold exactly.
func jsonNumber(text string) (lua.LValue, error) {
	if isSmallInteger(text) {
		n, err := strconv.ParseInt(text, 10, 64)
		return lua.LNumber(n), err
	}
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

// isSmallInteger reports whether a text is the most common kind of number, which is also the quickest to convert. A sign
// rules it out, because an integer cannot be -0.
func isSmallInteger(text string) bool {
	const exactDigits = 15
	for _, c := range []byte(text) {
		if c < '0' || c > '9' {
			return false
		}
	}
	return len(text) <= exactDigits
}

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
