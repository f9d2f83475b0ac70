package vm

import lua "github.com/yuin/gopher-lua"

// guardGlobals makes it an error to read an undefined global variable and, once the main
// chunk has run, to create one. A variable that was ever set exists, also with the value nil.
func (v *VM) guardGlobals() {
	L := v.main
	mt := L.CreateTable(0, 3)
	L.SetFuncs(mt, map[string]lua.LGFunction{
		"__index": func(L *lua.LState) int {
			if v.Declared(L.Get(2)) {
				return 0
			}
			L.RaiseError("undefined name '%s'", L.Get(2).String())
			return 0
		},
		"__newindex": func(L *lua.LState) int {
			name := L.Get(2)
			if v.loaded && !v.Declared(name) {
				L.RaiseError("'%s' would become a global variable here (write \"local %[1]s\", or set it when the policy loads)", name.String())
			}
			v.declared[name.String()] = true
			L.CheckTable(1).RawSet(name, L.Get(3))
			return 0
		},
	})
	mt.RawSetString("__metatable", lua.LFalse)
	L.G.Global.Metatable = mt
}

// Declared reports whether the policy has set a global variable, if only to nil. The caller holds
// the VM lock.
func (v *VM) Declared(name lua.LValue) bool { return v.declared[name.String()] }
