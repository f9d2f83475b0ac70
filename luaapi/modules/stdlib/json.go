package stdlib

import (
	"fmt"
	"maps"
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
)

// The module json converts Lua values to JSON and back. Other data, such as YAML, gets the same Lua form as JSON.

// Limits of JSON in both directions.
const (
	maxJSON      = 4 << 20 // bytes of text
	maxJSONDepth = 100     // levels of arrays and objects
	maxJSONItems = 1 << 18 // values in a text that is decoded
)

// maxExact is the largest integer up to which Lua numbers are exact.
const maxExact = 1 << 53

// A jsonCodec converts Lua values to JSON and back. It belongs to one VM.
type jsonCodec struct {
	null  *lua.LUserData // stands for null, because a table cannot have a field that is nil
	array *lua.LTable    // the metatable that marks a table as an array
}

// jsonNull is the Go value of json.null.
type jsonNull struct{}

// LuaName is what [args.Show] prints.
func (jsonNull) LuaName() string { return "json.null" }

// IsJSONNull reports whether a value is json.null.
func IsJSONNull(v lua.LValue) bool {
	object, isObject := v.(*lua.LUserData)
	return isObject && object.Value == jsonNull{}
}

// codecOf returns the codec of a VM, which it creates at the first call.
func codecOf(L *lua.LState) *jsonCodec {
	const registryKey = "luavs.json"
	if cached, ok := L.G.Registry.RawGetString(registryKey).(*lua.LUserData); ok {
		return cached.Value.(*jsonCodec)
	}
	c := newJSONCodec(L)
	L.G.Registry.RawSetString(registryKey, &lua.LUserData{Value: c, Metatable: lua.LNil})
	return c
}

// EncodeJSON returns what json.encode returns for a value.
func EncodeJSON(L *lua.LState, v lua.LValue) (string, error) { return codecOf(L).encode(L, v, false) }

func newJSONCodec(L *lua.LState) *jsonCodec {
	c := &jsonCodec{null: L.NewUserData(), array: L.CreateTable(0, 1)}
	meta := L.CreateTable(0, 2)
	meta.RawSetString("__metatable", lua.LString("json null"))
	meta.RawSetString("__tostring", L.NewFunction(func(L *lua.LState) int {
		L.Push(lua.LString("null"))
		return 1
	}))
	c.null.Value, c.null.Metatable = jsonNull{}, meta
	c.array.RawSetString("__metatable", lua.LString("json array"))
	return c
}

// newJSON returns the module json.
func newJSON(L *lua.LState, c *jsonCodec) *lua.LTable {
	t := L.SetFuncs(L.CreateTable(0, 8), map[string]lua.LGFunction{
		"encode": c.luaEncode,
		"decode": c.luaDecode,
		"array":  c.luaArray,
	})
	t.RawSetString("null", c.null)
	return t
}

func (c *jsonCodec) luaEncode(L *lua.LState) int {
	f := args.Optional(L, 2, "json.encode")
	pretty := f.Bool("pretty", false)
	f.Raise()
	text, err := c.encode(L, L.Get(1), pretty)
	vm.Work(L, len(text))
	if err != nil {
		return misuse.Refuse(L, "json.encode", err)
	}
	L.Push(lua.LString(text))
	return 1
}

func (c *jsonCodec) luaDecode(L *lua.LState) int {
	v, err := c.decode(L, object.ArgText(L, 1, "json.decode"))
	if err != nil {
		return host.ReturnError(L, err)
	}
	L.Push(v)
	return 1
}

// luaArray implements json.array, which marks a table as an array, so that an empty one
// becomes [] in JSON.
func (c *jsonCodec) luaArray(L *lua.LState) int {
	t, ok := L.Get(1).(*lua.LTable)
	if !ok {
		L.RaiseError("json.array: argument 1: want a table, got %s", args.Show(L.Get(1)))
	}
	t.Metatable = c.array
	L.Push(t)
	return 1
}

// luaValue converts a plain Go value, such as a YAML document or a DNS record, to what json.decode would return for it.
func (c *jsonCodec) luaValue(L *lua.LState, value any) lua.LValue {
	switch value := value.(type) {
	case bool:
		return lua.LBool(value)
	case string:
		return lua.LString(value)
	case float64:
		return lua.LNumber(value)
	case int, int64, uint64:
		n, _ := jsonNumber(fmt.Sprint(value)) // 64 bits are never too large
		return n
	case []any:
		list := L.CreateTable(len(value), 0)
		list.Metatable = c.array
		for _, item := range value {
			list.Append(c.luaValue(L, item))
		}
		return list
	case map[string]any:
		fields := L.CreateTable(0, len(value))
		for _, name := range slices.Sorted(maps.Keys(value)) { // pairs has the same order after every reload
			fields.RawSetString(name, c.luaValue(L, value[name]))
		}
		return fields
	}
	return c.null
}
