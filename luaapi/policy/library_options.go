package policy

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
)

// options implements options(WHAT, given, defaults), with which a Lua function named WHAT validates the table that was
// passed to it. It returns a table with the given values, and the defaults for the others. An unknown field, or a value
// whose type differs from that of its default, is an error at the call of WHAT.
//
// Some defaults have a special meaning:
//
//   - A list of strings allows one of these strings, and the first is the default.
//   - The value false allows any value, so an option that defaults to false need not be a boolean.
//   - A duration such as "5s" allows any duration, which is returned in seconds.
//   - A default at index 1 requires exactly one unnamed item of the same type. For example, the defaults
//     { "", port = 80 } accept { "web1" } and { "web1", port = 8080 }, but not { port = 8080 }.
func (ld *loader) options(L *lua.LState) int {
	what := L.CheckString(1)
	defaults := L.CheckTable(3)
	given := args.Optional(L, 2, what)
	// Errors belong to the line that has called WHAT, which is one level above the call of options.
	at := host.Outward(L, 1)

	values := L.CreateTable(0, 1) // NewTable would reserve 3 kB.
	defaults.ForEach(func(key, def lua.LValue) {
		defaultDuration, err := args.Duration(def)
		isDuration := def.Type() == lua.LTString && err == nil
		switch {
		case key == lua.LNumber(1):
			values.RawSetInt(1, readItem(given, def))
		case isDuration:
			duration := given.Duration(key.String(), defaultDuration, 0)
			values.RawSet(key, lua.LNumber(duration.Seconds()))
		default:
			values.RawSet(key, readOption(given, key.String(), def))
		}
	})
	ld.reporter.finishCall(L, at, what, given)
	L.Push(values)
	return 1
}

// readItem reads the single unnamed item of a table, which must have the same type as def.
func readItem(f *args.Fields, def lua.LValue) lua.LValue {
	items := f.List()
	if len(items) != 1 || items[0].Type() != def.Type() {
		f.Mistake("", "want one %s without a name in the table", def.Type())
		return def
	}
	return items[0]
}

// readOption reads a field whose allowed values follow from its default, as [loader.options] describes. It does not
// treat durations specially.
func readOption(f *args.Fields, name string, def lua.LValue) lua.LValue {
	v := f.Value(name)
	if list, isList := def.(*lua.LTable); isList && list.Len() > 0 {
		var choices []string
		list.ForEach(func(_, choice lua.LValue) { choices = append(choices, choice.String()) })
		return lua.LString(f.Enum(name, choices[0], choices...))
	}
	if v == lua.LNil {
		return def
	}

	allowsAnyType := def == lua.LFalse
	if !allowsAnyType && v.Type() != def.Type() {
		f.Mistake(name, "want a %s, got %s", def.Type(), args.ShowType(v))
		return def
	}
	if v.Type() == lua.LTTable {
		// The table may contain anything. All is called for its side effect: it marks every field as read, so that none
		// is reported as unknown.
		f.Sub(name).All()
	}
	return v
}
