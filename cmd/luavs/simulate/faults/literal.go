package faults

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/importer/emit"
)

// Literal returns Lua source for plain data, on one line and with sorted keys.
func Literal(value lua.LValue) string { return literal(value, 0) }

// maxNesting ends the recursion for a table that contains itself.
const maxNesting = 32

func literal(value lua.LValue, depth int) string {
	switch v := value.(type) {
	case lua.LString:
		return quote(string(v))
	case lua.LNumber, lua.LBool:
		return v.String()
	case *lua.LUserData: // a mock can contain no other object
		return "json.null"
	case *lua.LTable:
		if depth < maxNesting {
			return tableLiteral(v, depth)
		}
	}
	return "nil"
}

func tableLiteral(t *lua.LTable, depth int) string {
	var items, fields []string
	for t.RawGetInt(len(items)+1) != lua.LNil {
		items = append(items, literal(t.RawGetInt(len(items)+1), depth+1))
	}
	t.ForEach(func(key, value lua.LValue) {
		index, isNumber := key.(lua.LNumber)
		isItem := isNumber && index >= 1 && int(index) <= len(items)
		if !isItem {
			fields = append(fields, keyLiteral(key, depth)+" = "+literal(value, depth+1))
		}
	})
	slices.Sort(fields)
	return emit.Fields(append(items, fields...)).String()
}

var (
	identifier = regexp.MustCompile(`^[A-Za-z_]\w*$`)
	keywords   = strings.Fields("and break do else elseif end false for function goto if in local nil not or repeat return then true until while")
)

func keyLiteral(key lua.LValue, depth int) string {
	name, isString := key.(lua.LString)
	if isString && identifier.MatchString(string(name)) && !slices.Contains(keywords, string(name)) {
		return string(name)
	}
	return "[" + literal(key, depth+1) + "]"
}

func quote(text string) string { return emit.Quote(text) }

// durationLiteral returns a duration as a Lua string without parts that are zero, such as "10m".
func durationLiteral(d time.Duration) string {
	text := d.String()
	if d%time.Minute == 0 {
		text = strings.TrimSuffix(text, "0s")
	}
	if d%time.Hour == 0 {
		text = strings.TrimSuffix(text, "0m")
	}
	return fmt.Sprintf("%q", text)
}
