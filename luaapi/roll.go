package luaapi

import (
	"context"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/luaapi/args"
	"luavs/luaapi/vm"
)

// roll implements roll {...}, which is written in lib/roll.lua.
func (ld *loader) roll(L *lua.LState) int {
	internals := L.SetFuncs(ld.internals(L), map[string]lua.LGFunction{
		"director":      ld.rt.directorName,
		"declared_keep": ld.rt.declaredKeep,
		"check_roll":    ld.checkRoll,
		"keep_of":       keepOf,
		"backup_of":     ld.rt.backupOf,

		"drains_elsewhere": ld.rt.drainsElsewhere,
		"cancellation":     cancellation,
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

// keepOf implements keep_of(KEEP, SERVERS), which returns how many of so many servers a valid keep leaves.
func keepOf(L *lua.LState) int {
	keep, _ := model.ParseReserve(L.Get(1).String())
	L.Push(lua.LNumber(keep.Of(L.CheckInt(2))))
	return 1
}

// backupOf implements backup_of(VS), which names the VIP or the cluster through which another director is in charge of a
// virtual server, or returns nil.
func (rt *runtime) backupOf(L *lua.LState) int {
	key := rt.objects.services.Argument(L, 1, "backup_of").key
	L.Push(textOrNil(rt.elections(L, "rolls").BackupOf(key)))
	return 1
}

// drainsElsewhere implements drains_elsewhere(RS), which reports whether another director of the cluster is known to have
// a drained server in its table still.
func (rt *runtime) drainsElsewhere(L *lua.LState) int {
	rs, g := rt.objects.servers.Argument(L, 1, "drains_elsewhere"), rt.Candidate.Group
	L.Push(lua.LBool(g.IsDeclared() && len(g.DrainProgress(rs.service.String())(rs.dest.Addr.String()).Pending) > 0))
	return 1
}

// cancellation implements cancellation(). It returns a function with which another task waits until the calling one is
// cancelled, and learns why. The cancelled task itself can run no more code.
func cancellation(L *lua.LState) int {
	watched := vm.Context(L)
	L.Push(L.NewFunction(func(L *lua.LState) int {
		vm.Wait(L, func(ctx context.Context) {
			select {
			case <-watched.Done():
			case <-ctx.Done():
			}
		})
		L.Push(lua.LString(context.Cause(watched).Error()))
		return 1
	}))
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
