package stdlib

import (
	"encoding/json"
	"log/slog"
	"math"
	"sort"
	"strconv"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/args"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/callsite"
	"luavs/luaapi/vm"
)

// maxLogFields is how many fields are logged with a message.
const maxLogFields = 100

// newLog returns the module log. It may be used while the policy loads.
func newLog(h *host.Host, L *lua.LState, codec *jsonCodec) *lua.LTable {
	level := func(name string, at slog.Level) lua.LGFunction {
		return func(L *lua.LState) int {
			h.Log().LogAttrs(vm.Context(L), at, logText(L, L.Get(1), codec), logFields(L, "log."+name, codec)...)
			return 0
		}
	}
	return L.SetFuncs(L.CreateTable(0, 8), map[string]lua.LGFunction{
		"debug": level("debug", slog.LevelDebug),
		"info":  level("info", slog.LevelInfo),
		"warn":  level("warn", slog.LevelWarn),
		"error": level("error", slog.LevelError),
	})
}

// logFields returns the fields in argument 2, sorted by name.
func logFields(L *lua.LState, what string, codec *jsonCodec) []slog.Attr {
	t, ok := L.Get(2).(*lua.LTable)
	if !ok && L.Get(2) != lua.LNil {
		L.RaiseError("%s: argument 2: want a table of fields, got %s%s", what, args.Show(L.Get(2)), callsite.Explain(L, 2))
	}
	if !ok {
		return nil
	}
	var attrs []slog.Attr
	left := 0
	t.ForEach(func(k, v lua.LValue) {
		if len(attrs) == maxLogFields {
			left++
			return
		}
		attrs = append(attrs, slog.Any(logText(L, k, codec), logValue(L, v, codec)))
	})
	sort.Slice(attrs, func(i, j int) bool { return attrs[i].Key < attrs[j].Key })
	if left > 0 {
		attrs = append(attrs, slog.Int("fields left out", left))
	}
	return attrs
}

// logValue returns numbers and booleans as they are, and everything else as text.
func logValue(L *lua.LState, v lua.LValue, codec *jsonCodec) any {
	switch v := v.(type) {
	case lua.LBool:
		return bool(v)
	case lua.LNumber:
		if n, ok := args.Whole(v, -maxExact, maxExact); ok {
			return n
		}
		if size := math.Abs(float64(v)); 1e-6 < size && size < maxExact {
			return json.Number(strconv.FormatFloat(float64(v), 'f', -1, 64)) // a float64 of a time would be 1.795e+09
		}
		return float64(v)
	}
	return logText(L, v, codec)
}

// Describe returns what the module log writes for a value.
func Describe(L *lua.LState, v lua.LValue) string { return logText(L, v, codecOf(L)) }

// logText returns a value as JSON if it is a plain table, and otherwise as a [description]. It cuts the text to
// [host.MaxMessage].
func logText(L *lua.LState, v lua.LValue, codec *jsonCodec) string {
	text := ""
	if t, ok := plainTable(L, v); ok {
		text, _ = codec.encode(t, false) // a table without a JSON form is described
	}
	if text == "" {
		text = describe(L, v)
	}
	if len(text) > host.MaxMessage {
		return text[:host.MaxMessage] + "..."
	}
	return text
}
