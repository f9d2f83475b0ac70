package console

import (
	"encoding/json"
	"slices"
	"strconv"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/stdlib"
)

// Limits of the results of one evaluation.
const (
	maxDepth = 20      // levels of tables
	maxSize  = 4 << 20 // bytes of all results together, approximately

	valueSize = 64 // what each value counts beside its text
	valueWork = 20 // Lua instructions that take as long as exporting a value
)

// omitted stands for what exceeds a limit, and for a table inside itself.
const omitted = "..."

// export returns the values on the stack. If they exceed the size limit, the last one says that the rest is omitted.
func export(L *lua.LState) (values []any) {
	e := &exporter{state: L}
	for i := range L.GetTop() {
		if e.size > maxSize {
			return append(values, omitted)
		}
		values = append(values, e.result(L.Get(i+1)))
	}
	return values
}

// result returns a value in a form that JSON can hold. An object shows its fields. Objects inside it or inside a
// table, and other values that JSON lacks, become strings.
func (e *exporter) result(v lua.LValue) any {
	fields, _ := object.Members(v)
	if len(fields) == 0 {
		return e.value(v)
	}
	all := map[string]any{}
	for _, name := range fields {
		if field := readField(e.state, v, name); field != lua.LNil {
			all[name] = e.value(field)
		}
	}
	return all
}

// readField returns a field of a table or an object, or nil if reading it is an error.
func readField(L *lua.LState, of lua.LValue, name string) lua.LValue {
	results, err := vm.Call(L, L.NewFunction(func(L *lua.LState) int {
		L.Push(L.GetField(of, name))
		return 1
	}))
	if err != nil {
		return lua.LNil
	}
	return results[0]
}

type exporter struct {
	state *lua.LState
	size  int
	open  []*lua.LTable // those that enclose the current value
}

func (e *exporter) value(v lua.LValue) any {
	vm.Work(e.state, valueWork)
	e.size += valueSize
	t, isTable := v.(*lua.LTable)
	if isTable && e.state.GetMetaField(t, "__tostring") == lua.LNil {
		return e.table(t)
	}
	isObject := v.Type() == lua.LTUserData && !stdlib.IsJSONNull(v) // Its description leaves out what may be secret.
	if !isTable && !isObject {
		if text, err := stdlib.EncodeJSON(e.state, v); err == nil {
			e.size += len(text)
			return json.RawMessage(text)
		}
	}
	return e.text(v)
}

func (e *exporter) text(v lua.LValue) (text string) {
	if binary, ok := v.(lua.LString); ok {
		quoted := strconv.QuoteToASCII(string(binary))
		text = quoted[1 : len(quoted)-1]
	} else {
		text = stdlib.Describe(e.state, v)
	}
	e.size += len(text)
	return text
}

// table returns a list if the keys are 1 to n, and otherwise a map.
func (e *exporter) table(t *lua.LTable) any {
	if len(e.open) == maxDepth || slices.Contains(e.open, t) {
		return omitted
	}
	e.open = append(e.open, t)
	defer func() { e.open = e.open[:len(e.open)-1] }()
	var items []any
	fields := map[string]any{}
	for key, v := t.Next(lua.LNil); key != lua.LNil; key, v = t.Next(key) {
		if e.size > maxSize {
			fields[omitted] = omitted
			break
		}
		if key == lua.LNumber(len(items)+1) {
			items = append(items, e.value(v))
			continue
		}
		name := e.state.ToStringMeta(key).String()
		e.size += len(name)
		fields[name] = e.value(v)
	}
	hasOnlyItems := len(fields) == 0 && len(items) > 0
	isEmptyList := len(fields) == 0 && len(items) == 0 && isEmptyArray(e.state, t)
	if hasOnlyItems || isEmptyList {
		return append([]any{}, items...)
	}
	for i, item := range items {
		fields[strconv.Itoa(i+1)] = item
	}
	return fields
}

func isEmptyArray(L *lua.LState, empty *lua.LTable) bool {
	text, _ := stdlib.EncodeJSON(L, empty)
	return text == "[]"
}
