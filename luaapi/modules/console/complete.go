package console

import (
	"context"
	"regexp"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/object"
)

// maxCompletions is how many names Complete returns.
const maxCompletions = 1000

var identifier = regexp.MustCompile(`^[A-Za-z_]\w*$`)

// Complete implements [model.Console]. It reads tables and objects, but runs none of the policy's functions.
func (c *Console) Complete(ctx context.Context, path string) (names []string, err error) {
	steps := strings.Split(strings.ReplaceAll(path, ":", "."), ".")
	parents, prefix := steps[:len(steps)-1], steps[len(steps)-1]
	onlyMethods := strings.HasSuffix(path, ":"+prefix)
	err = c.do(ctx, func(L *lua.LState) {
		if len(parents) == 0 {
			names = slices.Concat(keysOf(c.variables), keysOf(L.G.Global))
		} else {
			names = membersOf(c.follow(L, parents), onlyMethods)
		}
	})
	names = slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, prefix) || !identifier.MatchString(name) })
	slices.Sort(names)
	names = slices.Compact(names)
	return names[:min(len(names), maxCompletions)], err
}

// follow returns the value at a path of names, or nil.
func (c *Console) follow(L *lua.LState, path []string) lua.LValue {
	v := readField(L, c.variables, path[0])
	for _, name := range path[1:] {
		if t, ok := v.(*lua.LTable); ok {
			v = t.RawGetString(name)
		} else {
			v = readField(L, v, name)
		}
	}
	return v
}

func membersOf(v lua.LValue, onlyMethods bool) []string {
	if t, ok := v.(*lua.LTable); ok {
		return keysOf(t)
	}
	fields, methods := object.Members(v)
	if onlyMethods {
		return methods
	}
	return fields
}

func keysOf(t *lua.LTable) (names []string) {
	t.ForEach(func(key, _ lua.LValue) {
		if name, ok := key.(lua.LString); ok {
			names = append(names, string(name))
		}
	})
	return names
}
