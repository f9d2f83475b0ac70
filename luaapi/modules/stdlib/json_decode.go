package stdlib

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/httpcheck"
	"luavs/internal/jsonscan"
	"luavs/luaapi/lua/vm"
)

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
