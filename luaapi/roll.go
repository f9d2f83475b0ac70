package luaapi

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/luaapi/args"
)

// rollName is the name of the function roll, and of its part of the library. Older policies may use it
// for a variable or a file, so it is resolved like [windowGlobal], and require does not find it.
const rollName = "roll"

// rollFunction returns the function roll, which is written in lib/roll.lua.
func (ld *loader) rollFunction(L *lua.LState) lua.LValue {
	chunk, err := parseLibrary(rollName)
	if err != nil {
		L.RaiseError("%s: %v", rollName, err)
	}
	L.Push(L.NewFunctionFromProto(chunk.Proto()))
	L.Push(lua.LString(rollName))
	L.Push(L.SetFuncs(ld.internals(L), map[string]lua.LGFunction{
		"director":      ld.rt.directorName,
		"declared_keep": ld.rt.declaredKeep,
		"check_roll":    ld.checkRoll,
	}))
	L.Call(2, 1)
	defer L.Pop(1)
	return L.Get(-1)
}

// directorName implements director(), which returns the name of this director in a cluster, or nil.
func (rt *runtime) directorName(L *lua.LState) int {
	g := rt.Candidate.Group
	if !g.IsDeclared() {
		return 0
	}
	L.Push(lua.LString(g.Name))
	return 1
}

// declaredKeep implements declared_keep(VS), which returns the field keep of a virtual server, or nil.
func (rt *runtime) declaredKeep(L *lua.LState) int {
	keep := rt.objects.services.Argument(L, 1, "declared_keep").current(L).Keep
	if keep == (model.Reserve{}) {
		return 0
	}
	L.Push(lua.LString(keep.String()))
	return 1
}

// checkRoll implements check_roll(AT, SERVICE, ALSO, KEEP), which notes the errors in those fields.
func (ld *loader) checkRoll(L *lua.LState) int {
	ld.rt.RequireLoading(L, rollName)
	at := argPosition(L, 1)
	wantService := func(field string, v lua.LValue) {
		if _, ok := ld.rt.objects.services.Value(v); !ok {
			ld.note(at, []string{field}, "roll: field %q: want the result of virtual_server, got %s", field, args.Show(v))
		}
	}
	wantService("service", L.Get(2))
	L.CheckTable(3).ForEach(func(_, v lua.LValue) { wantService("also", v) })
	if keep := L.Get(4); lua.LVAsBool(keep) {
		if _, err := model.ParseReserve(keep.String()); err != nil {
			ld.note(at, []string{"keep"}, `roll: field "keep": %v, got %s`, err, args.Show(keep))
		}
	}
	return 0
}
