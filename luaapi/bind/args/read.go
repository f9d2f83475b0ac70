package args

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/files/textfile"
)

// These methods read the fields and the list part of a table. They record an invalid value as an error, and those that
// take a default then return it.

// typicalFields is how many fields are read from most tables.
const typicalFields = 24

// Value returns the value of a field, which is Lua's nil if it is missing.
func (f *Fields) Value(name string) lua.LValue {
	if f.known == nil {
		f.known = make([]string, 0, typicalFields)
	}
	f.known = append(f.known, name)
	return f.table.RawGetString(name)
}

// Has reports whether a field exists.
func (f *Fields) Has(name string) bool { return f.Value(name) != lua.LNil }

// Lacks reports whether a value is nil: that of a field, an item of the list in that field, or with an empty name an item
// of the table itself. Items count from 1. It does not count as reading the field.
func (f *Fields) Lacks(name string, item int) bool {
	v := lua.LValue(f.table)
	if name != "" {
		v = f.table.RawGetString(name)
	}
	if list, ok := v.(*lua.LTable); ok && item > 0 {
		v = list.RawGetInt(item)
	}
	return v == lua.LNil
}

// String returns a field that holds a string.
func (f *Fields) String(name, def string) string {
	v, ok := read[lua.LString](f, name, "a string", ShowType)
	if !ok {
		return def
	}
	return string(v)
}

// Text returns a field that holds a string or a number, or "" if it is missing. See [Text].
func (f *Fields) Text(name string) string { return f.text(name, f.Value(name)) }

// TextItems returns the list part, which must hold strings and numbers. See [Text].
func (f *Fields) TextItems() (all []string) {
	for i, item := range f.List() {
		all = append(all, f.text(strconv.Itoa(i+1), item))
	}
	return all
}

// text converts the value of a field or an item.
func (f *Fields) text(name string, v lua.LValue) string {
	text, ok := Text(v)
	if !ok && v != lua.LNil {
		f.Mistake(name, "want a string or a number, got %s", Show(v))
	}
	return text
}

// Bool returns a field that holds true or false.
func (f *Fields) Bool(name string, def bool) bool {
	v, ok := read[lua.LBool](f, name, "true or false", Show)
	if !ok {
		return def
	}
	return bool(v)
}

// Func returns a field that holds a function, or nil.
func (f *Fields) Func(name string) *lua.LFunction {
	v, _ := read[*lua.LFunction](f, name, "a function", ShowType)
	return v
}

// Int returns a field that holds a whole number from low to high.
func (f *Fields) Int(name string, def, low, high int) int {
	v := f.Value(name)
	if v == lua.LNil {
		return def
	}
	n, ok := Whole(unquoted(v), low, high)
	if !ok {
		f.Mistake(name, "want an integer from %d to %d, got %s", low, high, Show(v))
		return def
	}
	return n
}

// unquoted converts an integer in a string, as exported data often has them. It returns other values unchanged.
func unquoted(v lua.LValue) lua.LValue {
	text, isText := v.(lua.LString)
	if !isText {
		return v
	}
	if n, ok := textfile.Integer(string(text)); ok {
		return lua.LNumber(n)
	}
	return v
}

// Duration returns a field that holds a duration of at least low.
func (f *Fields) Duration(name string, def, low time.Duration) time.Duration {
	v := f.Value(name)
	if v == lua.LNil {
		return def
	}
	d, err := Duration(v)
	if err != nil {
		f.Mistake(name, "%v", err)
		return def
	}
	if d < low {
		f.Mistake(name, "want %v or longer, got %s", low, Show(v))
		return def
	}
	return d
}

// Enum returns a field that holds one of some words.
func (f *Fields) Enum(name, def string, words ...string) string {
	v := f.Value(name)
	if v == lua.LNil {
		return def
	}
	s, ok := v.(lua.LString)
	if ok && slices.Contains(words, string(s)) {
		return string(s)
	}
	f.Mistake(name, "want %s, got %s%s", anyOf(words), Show(v), Hint(string(s), words))
	return def
}

// Strings returns a field that holds a string or a list of strings.
func (f *Fields) Strings(name string) []string {
	switch v := f.Value(name).(type) {
	case *lua.LNilType:
		return nil
	case lua.LString:
		return []string{string(v)}
	case *lua.LTable:
		sub := f.Sub(name)
		var all []string
		for i, item := range sub.List() {
			if s, ok := item.(lua.LString); ok {
				all = append(all, string(s))
			} else if item != lua.LNil {
				sub.Mistake(fmt.Sprint(i+1), "want a string, got %s", ShowType(item))
			}
		}
		return all
	default:
		f.Mistake(name, "want a string or a list of strings, got %s", ShowType(v))
		return nil
	}
}

// StringMap returns a field that holds a table of strings by name; nil if it is
// not there. It converts numbers as [Text] does.
func (f *Fields) StringMap(name string) map[string]string {
	sub := f.Sub(name)
	if sub == nil {
		return nil
	}
	all := map[string]string{}
	sub.Each(func(name string) { all[name] = sub.Text(name) })
	return all
}

// Each calls visit with the name of each field. Use it for tables whose names the user
// chooses: all of them are known then.
func (f *Fields) Each(visit func(name string)) {
	f.anyName = true
	for k := range f.keys(0) {
		if k, ok := k.(lua.LString); ok {
			visit(string(k))
		}
	}
}

// Sub returns a field that holds a table, or nil. Its mistakes are reported
// with those of f.
func (f *Fields) Sub(name string) *Fields {
	if sub := f.subs[name]; sub != nil {
		return sub
	}
	t, ok := read[*lua.LTable](f, name, "a table", ShowType)
	if !ok {
		return nil
	}
	sub := Table(f.state, t, f.what)
	f.addSub(name, sub)
	return sub
}

// addSub makes sub the table in a field of f, so that f reports its mistakes, too.
func (f *Fields) addSub(name string, sub *Fields) {
	sub.path, sub.root = f.at(name), f.root
	if f.subs == nil {
		f.subs = map[string]*Fields{}
	}
	f.subs[name] = sub
}

// Item returns the table at a position of the list part, from 1, or nil if there is none. Its
// mistakes are reported with those of f.
func (f *Fields) Item(n int) *Fields {
	t, ok := f.table.RawGetInt(n).(*lua.LTable)
	if !ok {
		return nil
	}
	name := strconv.Itoa(n)
	if f.subs[name] == nil {
		f.addSub(name, Table(f.state, t, f.what))
	}
	return f.subs[name]
}

// FirstFunction returns the first item of the list part if that is a function, and otherwise nil. Unlike [Fields.List],
// it does not make the list part valid.
func (f *Fields) FirstFunction() *lua.LFunction {
	function, _ := f.table.RawGetInt(1).(*lua.LFunction)
	return function
}

// All returns the table itself. All its fields count as valid.
func (f *Fields) All() *lua.LTable {
	f.anyField = true
	return f.table
}

// List returns the list part. A nil in the middle is a mistake; the result has it, so that
// positions stay correct. A number that is not a position is a mistake, too.
func (f *Fields) List() []lua.LValue {
	f.list = true
	size := f.table.MaxN()
	for k := range f.keys(size) {
		if n, ok := k.(lua.LNumber); ok {
			f.note(f.path, fmt.Sprintf("%v is not a position in a list", n))
		}
	}
	items := make([]lua.LValue, size)
	for i := range items {
		items[i] = f.table.RawGetInt(i + 1)
		if items[i] == lua.LNil {
			f.Mistake(fmt.Sprint(i+1), "is nil (a name that is not defined?)")
		}
	}
	return items
}

// read returns a field of one Lua type, or false if it is missing. Another type is a mistake, which
// names what is there with show.
func read[T lua.LValue](f *Fields, name, want string, show func(lua.LValue) string) (T, bool) {
	v := f.Value(name)
	t, ok := v.(T)
	if !ok && v != lua.LNil {
		f.Mistake(name, "want %s, got %s", want, show(v))
	}
	return t, ok
}

// Whole returns a value as an int, or false if it is not a whole number from low to high.
func Whole(v lua.LValue, low, high int) (int, bool) {
	n, ok := v.(lua.LNumber)
	if !ok || float64(n) != math.Trunc(float64(n)) || float64(n) < float64(low) || float64(n) > float64(high) {
		return 0, false
	}
	return int(n), true
}

// anyOf returns a list of words for messages: "a", "b" or "c".
func anyOf(words []string) string {
	quoted := make([]string, len(words))
	for i, w := range words {
		quoted[i] = fmt.Sprintf("%q", w)
	}
	if last := len(quoted) - 1; last > 0 {
		return strings.Join(quoted[:last], ", ") + " or " + quoted[last]
	}
	return strings.Join(quoted, "")
}

// units are the units of sizes. They are powers of two, as usual for memory.
var units = []struct {
	name  string
	bytes int
}{{"kB", 1 << 10}, {"MB", 1 << 20}, {"GB", 1 << 30}}

// Size returns a field that holds a size in bytes from low to high: "64MB", or
// a whole number.
func (f *Fields) Size(name string, def, low, high int) int {
	v := f.Value(name)
	if v == lua.LNil {
		return def
	}
	n, ok := size(v)
	switch {
	case !ok:
		f.Mistake(name, `want a size such as "64MB" (kB, MB or GB) or a number of bytes, got %s`, Show(v))
	case n < low || n > high:
		f.Mistake(name, "want %s to %s, got %s", showSize(low), showSize(high), Show(v))
	default:
		return n
	}
	return def
}

func size(v lua.LValue) (int, bool) {
	const most = 1 << 40
	text, ok := v.(lua.LString)
	if !ok {
		return Whole(v, 0, most)
	}
	for _, u := range units {
		if number, ok := strings.CutSuffix(string(text), u.name); ok {
			n, err := strconv.Atoi(number)
			return n * u.bytes, err == nil && n >= 0 && n <= most/u.bytes
		}
	}
	return 0, false
}

func showSize(n int) string {
	for i := len(units) - 1; i >= 0; i-- {
		if u := units[i]; n >= u.bytes && n%u.bytes == 0 {
			return fmt.Sprintf("%d%s", n/u.bytes, u.name)
		}
	}
	return strconv.Itoa(n)
}
