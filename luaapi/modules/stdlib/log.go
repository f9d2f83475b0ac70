package stdlib

import (
	"encoding/json"
	"log/slog"
	"math"
	"sort"
	"strconv"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/lua/vm"
)

// maxLogFields is how many fields are logged with a message.
const maxLogFields = 100

// newLog returns the module log. It may be used while the policy loads. Its functions accept any
// arguments, because they mostly run when something else has already failed.
func newLog(h *host.Host, L *lua.LState) *lua.LTable {
	level := func(at slog.Level) lua.LGFunction {
		return func(L *lua.LState) int {
			words, fields := logArguments(L)
			h.Log().LogAttrs(vm.Context(L), at, logMessage(L, words), logFields(L, fields)...)
			return 0
		}
	}
	return L.SetFuncs(L.CreateTable(0, 8), map[string]lua.LGFunction{
		"debug": level(slog.LevelDebug),
		"info":  level(slog.LevelInfo),
		"warn":  level(slog.LevelWarn),
		"error": level(slog.LevelError),
	})
}

// logArguments returns the values of a message, of which there is at least one, and the table after them or nil.
// It drops nil at the end, which may stand for optional fields.
func logArguments(L *lua.LState) (words []lua.LValue, fields *lua.LTable) {
	last := max(1, L.GetTop())
	for last > 1 && L.Get(last) == lua.LNil {
		last--
	}
	if t, isTable := L.Get(last).(*lua.LTable); isTable && last > 1 {
		fields = t
		last--
	}
	for n := 1; n <= last; n++ {
		words = append(words, L.Get(n))
	}
	return words, fields
}

// logMessage joins values with spaces. It adds none where the author has written one, as in log.warn("failed: ", err).
func logMessage(L *lua.LState, words []lua.LValue) string {
	message := Describe(L, words[0])
	for _, word := range words[1:] {
		if len(message) > host.MaxMessage {
			break
		}
		text := Describe(L, word)
		hasSpace := strings.HasSuffix(message, " ") || strings.HasPrefix(text, " ")
		if !hasSpace {
			message += " "
		}
		message += text
	}
	return host.Clip(message)
}

// logFields returns the fields of a table, which may be nil, sorted by name.
func logFields(L *lua.LState, t *lua.LTable) []slog.Attr {
	if t == nil {
		return nil
	}
	var attrs []slog.Attr
	left := 0
	t.ForEach(func(k, v lua.LValue) {
		if len(attrs) == maxLogFields {
			left++
			return
		}
		attrs = append(attrs, slog.Any(Describe(L, k), logValue(L, v)))
	})
	sort.Slice(attrs, func(i, j int) bool { return attrs[i].Key < attrs[j].Key })
	if left > 0 {
		attrs = append(attrs, slog.Int("fields left out", left))
	}
	return attrs
}

// logValue returns numbers and booleans as they are, and everything else as text.
func logValue(L *lua.LState, v lua.LValue) any {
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
	return Describe(L, v)
}

// Describe returns what the module log writes for a value: JSON if it is a plain table, and otherwise a [description].
// It cuts the text to [host.MaxMessage].
func Describe(L *lua.LState, v lua.LValue) string {
	text := ""
	if t, ok := plainTable(L, v); ok {
		// A table without a JSON form is described. So is one with objects, whose text may be secret.
		text, _ = codecOf(L).encode(nil, t, false)
	}
	if text == "" {
		text = describe(L, v)
	}
	return host.Clip(text)
}
