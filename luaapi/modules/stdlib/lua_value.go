package stdlib

import (
	"fmt"
	"maps"
	"slices"

	lua "github.com/yuin/gopher-lua"
)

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
