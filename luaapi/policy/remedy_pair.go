package policy

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/ipvs"
)

// After a failover, a run of a remedy (lib/remedy.lua) for a shared case finishes on the former master, while the new
// master decides on all further runs. This file lets the two see each other.

// holdRemedyLease implements hold_lease(REMEDY, VS, CASE, f). It calls f, and meanwhile tells the other directors that
// this one is repairing the case. VS may be nil.
func (rt *runtime) holdRemedyLease(L *lua.LState) int {
	f := L.CheckFunction(4)
	end := argRemedy(L).runs.Begin(L.CheckString(3), rt.optionalServiceKey(L, 2))
	defer end()
	L.CallByParam(lua.P{Fn: f})
	return 0
}

// remedyRunElsewhere implements run_elsewhere(REMEDY, CASE). It returns the other director that is repairing the case,
// and the Unix time at which another last finished that. Each result may be nil.
func remedyRunElsewhere(L *lua.LState) int {
	director, ended := argRemedy(L).runs.Elsewhere(L.CheckString(2))
	L.Push(optionalDirector(director))
	if ended.IsZero() {
		return 1
	}
	L.Push(lua.LNumber(ended.Unix()))
	return 2
}

// inheritedRemedyRuns implements inherited_runs(REMEDY). It returns how many runs former masters are finishing, and one
// of those directors or nil.
func inheritedRemedyRuns(L *lua.LState) int {
	count, director := argRemedy(L).runs.Inherited()
	L.Push(lua.LNumber(count))
	L.Push(optionalDirector(director))
	return 2
}

func optionalDirector(name string) lua.LValue {
	if name == "" {
		return lua.LNil
	}
	return lua.LString(name)
}

// optionalServiceKey returns the key of the virtual server in an argument. For nil, it returns the zero key, which
// stands for the policy as a whole.
func (rt *runtime) optionalServiceKey(L *lua.LState, n int) ipvs.ServiceKey {
	vs, isService := rt.objects.services.Value(L.Get(n))
	if !isService {
		return ipvs.ServiceKey{}
	}
	return vs.key
}
