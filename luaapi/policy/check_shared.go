package policy

import (
	lua "github.com/yuin/gopher-lua"
)

// exportedChecks returns the checks that files loaded with require offer to the policy, each with the key under which
// it is stored. It searches the tables that these files have returned, at any depth. Several policies can share such a
// file, so it is not an error if one of them leaves a check unused.
func (m *moduleLoader) exportedChecks() map[*checkObject]string {
	found := map[*checkObject]string{}
	if m.loaded == nil {
		return found
	}

	// A module may refer to _G, but the policy's global variables are not exports of that module.
	seen := map[*lua.LTable]bool{m.rt.VM.State().G.Global: true}
	queue := []*lua.LTable{m.loaded}
	for len(queue) > 0 {
		table := queue[0]
		queue = queue[1:]
		table.ForEach(func(key, v lua.LValue) {
			if c, ok := m.rt.objects.checks.Value(v); ok {
				found[c] = key.String()
			}
			if nested, ok := v.(*lua.LTable); ok && !seen[nested] {
				seen[nested] = true
				queue = append(queue, nested)
			}
		})
	}
	return found
}
