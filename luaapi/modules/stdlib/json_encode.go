package stdlib

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/object"
)

// A jsonWriter converts one value to text.
type jsonWriter struct {
	codec *jsonCodec
	out   []byte
	open  []*lua.LTable

	// state reads the fields of plain data such as rs.stats. If it is nil, all objects are refused.
	state *lua.LState

	// fields holds those of all open tables, so that a table needs no list of its own.
	fields []jsonField

	// path leads to the value that has caused an error. It is built while the error is returned.
	path string

	// escaper writes to escaped. It is nil until a string needs it.
	escaper *json.Encoder
	escaped bytes.Buffer
}

type jsonField struct {
	name  string
	value lua.LValue
}

// encode returns a value as JSON, with sorted names, and with line breaks only if pretty.
func (c *jsonCodec) encode(L *lua.LState, v lua.LValue, pretty bool) (string, error) {
	w := &jsonWriter{codec: c, state: L}
	if err := w.value(v); err != nil {
		return "", fmt.Errorf("value%s: %w", w.path, err)
	}
	if !pretty {
		return string(w.out), nil
	}
	var b bytes.Buffer
	err := json.Indent(&b, w.out, "", "  ")
	return b.String(), err
}

func (w *jsonWriter) value(v lua.LValue) error {
	switch v := v.(type) {
	case *lua.LNilType:
		w.out = append(w.out, "null"...)
	case lua.LBool:
		w.out = strconv.AppendBool(w.out, bool(v))
	case lua.LNumber:
		return w.number(float64(v))
	case lua.LString:
		return w.string(string(v))
	case *lua.LTable:
		return w.table(v)
	default:
		if v != w.codec.null {
			return w.plainData(v)
		}
		w.out = append(w.out, "null"...)
	}
	return nil
}

func (w *jsonWriter) plainData(v lua.LValue) error {
	if w.state != nil {
		t, err := object.PlainTable(w.state, v)
		if err != nil {
			return err
		}
		if t != nil {
			return w.table(t)
		}
	}
	return fmt.Errorf("%s has no JSON form", args.Show(v))
}

func (w *jsonWriter) tooLong() error {
	return fmt.Errorf("the text would be longer than %d bytes", maxJSON)
}

func (w *jsonWriter) number(n float64) error {
	switch {
	case math.IsNaN(n) || math.IsInf(n, 0):
		return fmt.Errorf("%v has no JSON form", n)
	case n == math.Trunc(n) && math.Abs(n) <= maxExact:
		w.out = strconv.AppendInt(w.out, int64(n), 10)
	default:
		w.out = strconv.AppendFloat(w.out, n, 'g', -1, 64)
	}
	return nil
}

func (w *jsonWriter) string(s string) error {
	if len(w.out)+len(s) > maxJSON {
		return w.tooLong()
	}
	if !isPlainASCII(s) {
		return w.escape(s)
	}
	w.out = append(w.out, '"')
	w.out = append(w.out, s...)
	w.out = append(w.out, '"')
	return nil
}

// isPlainASCII reports whether a string has only ASCII characters that stand for themselves in JSON.
func isPlainASCII(s string) bool {
	for _, c := range []byte(s) {
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			return false
		}
	}
	return true
}

// escape writes any string.
func (w *jsonWriter) escape(s string) error {
	if !utf8.ValidString(s) {
		return fmt.Errorf("the string %s is not UTF-8", args.Show(lua.LString(s)))
	}
	if w.escaper == nil {
		w.escaper = json.NewEncoder(&w.escaped)
		w.escaper.SetEscapeHTML(false)
	}
	w.escaped.Reset()
	if err := w.escaper.Encode(s); err != nil {
		return err
	}
	w.out = append(w.out, bytes.TrimSuffix(w.escaped.Bytes(), []byte("\n"))...)
	return nil
}

func (w *jsonWriter) table(t *lua.LTable) error {
	if slices.Contains(w.open, t) {
		return fmt.Errorf("the table contains itself")
	}
	if len(w.open) >= maxJSONDepth {
		return fmt.Errorf("more than %d levels of tables", maxJSONDepth)
	}
	w.open = append(w.open, t)
	fields, size, err := w.keys(t)
	if err == nil && w.isList(t, size) {
		err = w.array(t, size)
	} else if err == nil {
		err = w.object(fields)
	}
	w.fields = w.fields[:len(w.fields)-len(fields)]
	w.open = w.open[:len(w.open)-1]
	return err
}

// isList reports whether a table with so many list items is written as an array.
func (w *jsonWriter) isList(t *lua.LTable, size int) bool {
	return size > 0 || t.Metatable == w.codec.array
}

// keys returns the sorted fields of a table, which it appends to w.fields, or the size of a list. A table with both is
// an error.
func (w *jsonWriter) keys(t *lua.LTable) (fields []jsonField, size int, err error) {
	length := t.Len()
	first := len(w.fields)
	t.ForEach(func(k, v lua.LValue) {
		if name, ok := k.(lua.LString); ok {
			w.fields = append(w.fields, jsonField{string(name), v})
		} else if _, ok := args.Whole(k, 1, length); ok {
			size++
		} else if err == nil {
			err = fmt.Errorf("%s is neither a name nor a position in a list without gaps", args.Show(k))
		}
	})
	fields = w.fields[first:]
	slices.SortFunc(fields, func(a, b jsonField) int { return strings.Compare(a.name, b.name) })
	if err == nil && size < length {
		err = fmt.Errorf("the list has gaps")
	}
	if err == nil && len(fields) > 0 && w.isList(t, size) {
		err = fmt.Errorf("the table has list items and names (%q)", fields[0].name)
	}
	return fields, size, err
}

func (w *jsonWriter) array(t *lua.LTable, size int) error {
	w.out = append(w.out, '[')
	for i := 1; i <= size; i++ {
		if i > 1 {
			w.out = append(w.out, ',')
		}
		if err := w.below(t.RawGetInt(i)); err != nil {
			w.path = fmt.Sprintf("[%d]%s", i, w.path)
			return err
		}
	}
	w.out = append(w.out, ']')
	return nil
}

func (w *jsonWriter) object(fields []jsonField) error {
	w.out = append(w.out, '{')
	for i, field := range fields {
		if i > 0 {
			w.out = append(w.out, ',')
		}
		if err := w.string(field.name); err != nil {
			return err
		}
		w.out = append(w.out, ':')
		if err := w.below(field.value); err != nil {
			w.path = "." + field.name + w.path
			return err
		}
	}
	w.out = append(w.out, '}')
	return nil
}

// below writes a value inside the present one.
func (w *jsonWriter) below(v lua.LValue) error {
	if err := w.value(v); err != nil {
		return err
	}
	if len(w.out) > maxJSON {
		return w.tooLong()
	}
	return nil
}
