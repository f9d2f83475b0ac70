package stdlib

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/vm"
)

// A jsonReader converts one text to a value.
type jsonReader struct {
	codec  *jsonCodec
	state  *lua.LState
	tokens jsonTokens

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

// longBody is the size from which decoding a body could use up the time budget of a task. It must not be lowered,
// because policies rely on no other task running while a shorter body is decoded.
const longBody = 64 << 10

// decodeBody is decode for the body of a response, whose limits grow with max_body. Other tasks run while a long body is
// decoded, or if the request has allowed it.
func (c *jsonCodec) decodeBody(L *lua.LState, res HTTPResult) (v lua.LValue, err error) {
	text := res.Body
	if len(text) < longBody && !res.parallelJSON {
		return c.decode(L, text)
	}
	const bytesPerItem = maxJSON / maxJSONItems
	vm.Compute(L, func() { v, err = c.parse(L, text, max(maxJSONItems, res.maxBody/bytesPerItem)) })
	vm.Work(L, len(text))
	return v, err
}

// parse needs no VM lock: it only creates tables, which does not touch the state.
func (c *jsonCodec) parse(L *lua.LState, text string, maxItems int) (lua.LValue, error) {
	text = strings.TrimPrefix(text, "\ufeff") // Windows programs begin a text with a byte order mark.
	if !utf8.ValidString(text) {
		return nil, errorAt(text, invalidAt(text), errors.New("not UTF-8"))
	}
	r := &jsonReader{codec: c, state: L, tokens: newJSONTokens(text), maxItems: maxItems}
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
func (r *jsonReader) nextValue(depth int) (lua.LValue, error) {
	token, err := r.tokens.next()
	if err != nil {
		return nil, err
	}
	return r.value(token, depth)
}

// value is like nextValue, for a value whose first token has been read.
func (r *jsonReader) value(token string, depth int) (lua.LValue, error) {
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
		text, err := unquote(token)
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

func (r *jsonReader) array(depth int) (lua.LValue, error) {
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

func (r *jsonReader) object(depth int) (lua.LValue, error) {
	const usualFields = 4 // without a size, gopher-lua reserves room for 32
	t := r.state.CreateTable(0, usualFields)
	for {
		token, err := r.tokens.next()
		if err != nil || token == "}" {
			return t, err
		}
		name, err := unquote(token)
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

func (r *jsonReader) number(token string) (lua.LValue, error) {
	v, err := jsonNumber(token)
	if err != nil {
		return nil, r.errorf("%w", err)
	}
	return v, nil
}

// jsonNumber returns a number, or its digits as a string if it is a whole
// number that Lua cannot hold exactly.
func jsonNumber(text string) (lua.LValue, error) {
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
func (r *jsonReader) errorf(format string, values ...any) error {
	return errorAt(r.tokens.valid, r.tokens.offset, fmt.Errorf(format, values...))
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
