package stdlib

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode/utf8"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/vm"
)

// A jsonReader converts one text to a value.
type jsonReader struct {
	codec *jsonCodec
	state *lua.LState
	text  string
	dec   *json.Decoder
	items int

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

// longBody is the size from which decoding a body could use up the time budget of a task.
const longBody = 64 << 10

// decodeBody is decode for the body of a response, whose limits grow with max_body. Other tasks run while a long body is
// decoded.
func (c *jsonCodec) decodeBody(L *lua.LState, text string, maxBody int) (v lua.LValue, err error) {
	if len(text) < longBody {
		return c.decode(L, text)
	}
	const bytesPerItem = maxJSON / maxJSONItems
	vm.Wait(L, func(context.Context) { v, err = c.parse(L, text, max(maxJSONItems, maxBody/bytesPerItem)) })
	vm.Work(L, len(text))
	return v, err
}

// parse needs no VM lock: it only creates tables, which does not touch the state.
func (c *jsonCodec) parse(L *lua.LState, text string, maxItems int) (lua.LValue, error) {
	r := &jsonReader{codec: c, state: L, text: text, maxItems: maxItems, dec: json.NewDecoder(strings.NewReader(text))}
	if !utf8.ValidString(text) {
		return nil, r.place(errors.New("not UTF-8"), int64(invalidAt(text)))
	}
	r.dec.UseNumber()
	v, err := r.value(0)
	if err == nil {
		err = r.end()
	}
	if err != nil {
		return nil, r.locate(err)
	}
	return v, nil
}

// end returns an error if anything follows the value.
func (r *jsonReader) end() error {
	switch _, err := r.dec.Token(); err {
	case io.EOF:
		return nil
	case nil:
		return errors.New("more text after the value")
	default:
		return err
	}
}

func (r *jsonReader) value(depth int) (lua.LValue, error) {
	token, err := r.dec.Token()
	if err != nil {
		return nil, err
	}
	return r.of(token, depth)
}

// of returns the value that begins with a token.
func (r *jsonReader) of(token json.Token, depth int) (lua.LValue, error) {
	r.items++
	if r.items > r.maxItems {
		return nil, fmt.Errorf("more than %d values", r.maxItems)
	}
	switch token := token.(type) {
	case string:
		return lua.LString(token), nil
	case json.Number:
		return jsonNumber(token.String())
	case bool:
		return lua.LBool(token), nil
	case json.Delim:
		depth++
		if depth > maxJSONDepth {
			return nil, fmt.Errorf("more than %d levels of arrays and objects", maxJSONDepth)
		}
		if token == '[' {
			return r.array(depth)
		}
		return r.object(depth)
	}
	return r.codec.null, nil
}

func (r *jsonReader) array(depth int) (lua.LValue, error) {
	t := r.state.CreateTable(0, 0)
	t.Metatable = r.codec.array
	for i := 1; r.dec.More(); i++ {
		v, err := r.value(depth)
		if err != nil {
			return nil, err
		}
		t.RawSetInt(i, v)
	}
	_, err := r.dec.Token()
	return t, err
}

func (r *jsonReader) object(depth int) (lua.LValue, error) {
	const usualFields = 4 // without a size, gopher-lua reserves room for 32
	t := r.state.CreateTable(0, usualFields)
	for r.dec.More() {
		name, err := r.dec.Token()
		if err != nil {
			return nil, err
		}
		key := name.(string)
		if t.RawGetString(key) != lua.LNil {
			return nil, fmt.Errorf("the name %q is repeated in one object", key)
		}
		v, err := r.value(depth)
		if err != nil {
			return nil, err
		}
		t.RawSetString(key, v)
	}
	_, err := r.dec.Token()
	return t, err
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
			return lua.LString(text), nil
		}
	}
	return lua.LNumber(n), nil
}

// locate adds the position of the wrong value, name or character to an error.
func (r *jsonReader) locate(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return r.place(errors.New("the text ends too soon"), int64(len(r.text)))
	}
	return r.place(err, r.dec.InputOffset())
}

// place adds the line and column of an offset to an error, both from 1.
func (r *jsonReader) place(err error, at int64) error {
	before := r.text[:min(at, int64(len(r.text)))]
	line := strings.Count(before, "\n") + 1
	column := len(before) - strings.LastIndexByte(before, '\n')
	return fmt.Errorf("line %d, column %d: %w", line, column, err)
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
