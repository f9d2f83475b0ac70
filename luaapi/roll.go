package luaapi

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/luaapi/args"
)

// roll implements roll {...}, which is written in lib/roll.lua.
func (ld *loader) roll(L *lua.LState) int {
	internals := L.SetFuncs(ld.internals(L), map[string]lua.LGFunction{
		"director":      ld.rt.directorName,
		"declared_keep": ld.rt.declaredKeep,
		"check_roll":    ld.checkRoll,
	})
	L.Insert(runLibrary(L, "roll", lua.LString("roll"), internals)[0], 1)
	L.Call(L.GetTop()-1, 1)
	return 1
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
	ld.rt.RequireLoading(L, "roll")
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
