package luaapi

import (
	lua "github.com/yuin/gopher-lua"
)

// exportedChecks returns the checks in the tables that required files have returned, each with its key. A policy need
// not use all of them.
func (r *required) exportedChecks(rt *runtime) map[*checkObject]string {
	found := map[*checkObject]string{}
	if r.values == nil {
		return found
	}
	seen := map[*lua.LTable]bool{rt.VM.State().G.Global: true}
	for queue := []*lua.LTable{r.values}; len(queue) > 0; queue = queue[1:] {
		queue[0].ForEach(func(key, v lua.LValue) {
			if c, ok := rt.objects.checks.Value(v); ok {
				found[c] = key.String()
			}
			if t, ok := v.(*lua.LTable); ok && !seen[t] {
				seen[t], queue = true, append(queue, t)
			}
		})
	}
	return found
}
