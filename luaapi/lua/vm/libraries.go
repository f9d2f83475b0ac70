package vm

import (
	"math"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

// allowed lists the functions that remain of each of gopher-lua's libraries. All others
// are removed, so that no policy can read files, start programs or load code this way.
// Our own functions are added later.
var allowed = map[string]string{
	"_G": "_G _VERSION ipairs pairs rawequal rawget type",
	"math": "abs acos asin atan atan2 ceil cos cosh deg exp floor fmod frexp ldexp log log10 max min mod " +
		"pi pow rad sin sinh sqrt tan tanh",
	"os":    "clock difftime",
	"table": "getn",
}

// openLibraries opens the allowed parts of gopher-lua's libraries and adds our own.
func (v *VM) openLibraries() {
	L := v.main
	ud := L.NewUserData()
	ud.Value = v
	L.G.Registry.RawSetString(registryKey, ud)

	lua.OpenBase(L)
	removeOthers(L.G.Global, allowed["_G"])
	v.openBase()
	v.openConcat()
	v.openString() // also for s:len()
	v.unopened = map[string]func(){"coroutine": v.openCoroutines, "math": v.openMath, "os": v.openOs, "table": v.openTable}
	for name, open := range v.unopened {
		if v.opts.Uses == nil || v.opts.Uses(name) {
			open()
			delete(v.unopened, name)
		} else {
			L.SetGlobal(name, lua.LTrue) // so that lists of global names are complete
		}
	}
	L.SetTop(0)
	if v.opts.Strict {
		v.guardGlobals()
	}
}

// OpenUnused opens the libraries that [Options.Uses] has left out, and returns their names. The caller holds the VM lock.
func (v *VM) OpenUnused() (names []string) {
	globals := v.main.G.Global
	guard := globals.Metatable
	globals.Metatable = lua.LNil // it would refuse new names
	for name, open := range v.unopened {
		globals.RawSetString(name, lua.LNil)
		open()
		names = append(names, name)
	}
	v.main.SetTop(0)
	globals.Metatable, v.unopened = guard, nil
	return names
}

// openAllowed opens a library of gopher-lua, reduced to the allowed functions.
func (v *VM) openAllowed(name string, open lua.LGFunction) *lua.LTable {
	open(v.main)
	lib := v.main.GetGlobal(name).(*lua.LTable)
	removeOthers(lib, allowed[name])
	return lib
}

// removeOthers removes all entries of t except the named ones.
func removeOthers(t *lua.LTable, names string) {
	list := strings.Fields(names)
	var gone []lua.LValue
	t.ForEach(func(k, _ lua.LValue) {
		for _, name := range list {
			if k.String() == name {
				return
			}
		}
		gone = append(gone, k)
	})
	for _, k := range gone {
		t.RawSet(k, lua.LNil)
	}
	// A name such as "remove" stays reachable, so each measurement would search for it again.
	for _, position := range deadPositions(t) {
		internalsOf(t).drop(position)
	}
}

func (v *VM) openMath() {
	lib := v.openAllowed("math", lua.OpenMath)
	v.seed(v.opts.Seed)
	lib.ForEach(func(name, f lua.LValue) {
		if f, ok := f.(*lua.LFunction); ok {
			lib.RawSet(name, v.main.NewFunction(numeric(f)))
		}
	})
	lib.RawSetString("huge", lua.LNumber(math.Inf(1)))
	v.main.SetFuncs(lib, map[string]lua.LGFunction{"modf": mathModf, "random": mathRandom, "randomseed": mathRandomseed})
}

func (v *VM) openOs() {
	lib := v.openAllowed("os", lua.OpenOs)
	v.main.SetFuncs(lib, map[string]lua.LGFunction{"date": osDate, "time": osTime})
}
