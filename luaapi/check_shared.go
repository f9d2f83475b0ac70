package luaapi

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/args"
	"luavs/luaapi/host"
)

// exportedChecks returns the checks in the tables that required files have returned, each with its key. A policy need
// not use all of them.
func (ld *loader) exportedChecks() map[*checkObject]string {
	found := map[*checkObject]string{}
	if ld.required.values == nil {
		return found
	}
	seen := map[*lua.LTable]bool{ld.rt.VM.State().G.Global: true}
	for queue := []*lua.LTable{ld.required.values}; len(queue) > 0; queue = queue[1:] {
		queue[0].ForEach(func(key, v lua.LValue) {
			if c, ok := ld.rt.objects.checks.Value(v); ok {
				found[c] = key.String()
			}
			if t, ok := v.(*lua.LTable); ok && !seen[t] {
				seen[t], queue = true, append(queue, t)
			}
		})
	}
	return found
}

// hintAtMissingChecks hints at checks such as lib.typo in the table of a call: Lua drops them in silence. They are in
// one field of the table, or are its items if field is empty.
func (ld *loader) hintAtMissingChecks(at host.Position, callee, field string, f *args.Fields) {
	chunk := ld.chunkOf(at.File)
	if chunk == nil {
		return
	}
	for _, lookup := range chunk.Lookups(at.Line, callee) {
		name := lookup.Text[strings.LastIndex(lookup.Text, ".")+1:]
		isPassedOn := name == "check" // as in check = options.check, which may well be optional
		if lookup.Field != field || isPassedOn || !f.Lacks(field, lookup.Item) {
			continue
		}
		similar := args.Hint(name, slices.Sorted(maps.Values(ld.exportedChecks())))
		ld.hint(host.Position{File: at.File, Line: lookup.Line}, fmt.Sprintf("%s is nil, so this health check is missing%s", lookup.Text, similar))
	}
}
