package policy

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/lib"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/checklib"
)

// LibraryText returns the Lua source for one of the names that [lib.Names] returns.
func LibraryText(name string) ([]byte, error) {
	if lib.Has(name) {
		return lib.Read(name)
	}
	kind := strings.TrimPrefix(name, "check.")
	goKinds := checklib.Kinds(&host.Host{})
	if _, ok := goKinds[kind]; ok {
		return nil, fmt.Errorf("%s is written in Go and has no Lua source; docs/reference/checks.md links to its fields", name)
	}
	return nil, fmt.Errorf("%q is not in the library; luavs lib lists the names", name)
}

// libraryChunks caches the compiled files of the library for all policies. It maps each name to a
// func() (*compile.Chunk, error) that compiles the file at its first call.
var libraryChunks sync.Map

// compileLibrary returns a compiled file of the library. It is safe for concurrent use.
func compileLibrary(name string) (*compile.Chunk, error) {
	compileOnce := sync.OnceValues(func() (*compile.Chunk, error) {
		text, err := LibraryText(name)
		if err != nil {
			return nil, err
		}
		return compile.Parse(host.LibraryPrefix+name+librarySuffix, text)
	})
	cached, _ := libraryChunks.LoadOrStore(name, compileOnce)
	compileOnce = cached.(func() (*compile.Chunk, error))
	return compileOnce()
}

// librarySuffix ends the chunk name of a file of the library, such as "[check.smtp]".
const librarySuffix = "]"

// libraryFileOf returns the name of the file of the library that defines a Lua function, if there is one. It has to
// parse the chunk name, because that is all that Lua records about the origin of a function.
func libraryFileOf(f *lua.LFunction) (name string, ok bool) {
	code := misuse.CodeOf(f)
	if code == nil {
		return "", false
	}
	name, ok = strings.CutPrefix(code.SourceName, host.LibraryPrefix)
	return strings.TrimSuffix(name, librarySuffix), ok
}

// isLibraryCode reports whether a file of the library defines a function. What load or coroutine.wrap returns is the
// user's code, although no policy file defines it.
func isLibraryCode(f *lua.LFunction) bool {
	name, hasPrefix := libraryFileOf(f)
	_, isCompiled := libraryChunks.Load(name)
	return hasPrefix && isCompiled
}

// runLibrary runs a file of the library and returns its results. It raises a Lua error if the file fails.
func runLibrary(L *lua.LState, name string, arguments ...lua.LValue) []lua.LValue {
	chunk, err := compileLibrary(name)
	if err != nil {
		L.RaiseError("%s: %v", name, err)
	}
	results, err := vm.Call(L, L.NewFunctionFromProto(chunk.Proto()), arguments...)
	if err != nil {
		L.RaiseError("%s: %v", name, err)
	}
	return results
}

// requirableFiles are the files that Lua's "require" loads from the library instead of the policy's directory. A file
// that joins the library must stay out of this list, because it would hide an existing policy's own file of that name,
// such as roll.lua. The library loads such files with [loader.libraryPart]. [loader.policyModule] finds only these.
var requirableFiles = []string{
	"check.amqp", "check.ftp", "check.imap", "check.ldap", "check.memcached", "check.nntp", "check.ntp", "check.pop3",
	"check.radius", "check.redis", "check.sip", "check.smtp",
	"keepalived", "keepalived.checkers", "keepalived.hooks", "keepalived.read", "keepalived.scripts", "keepalived.words",
	"policy.blue_green", "policy.canary", "policy.haproxy", "policy.keepalived", "policy.ldirectord", "policy.parts",
	"policy.primary", "policy.standard", "policy.weighted",
	"remedy",
}

func requiredFromLibrary(name string) bool { return slices.Contains(requirableFiles, name) }

// policyModule returns the Lua module policy, whose fields are the files in lib/policy.
func (ld *loader) policyModule(L *lua.LState) *lua.LTable {
	module := L.CreateTable(0, 1)
	loadOnUse(L, ld.rt, module, "policy", func(L *lua.LState, name string) {
		module.RawSetString(name, ld.modules.load(L, "policy."+name))
	})
	return module
}

// prometheusModule returns the Lua module prometheus. Many policies get the module without using it, so its file runs
// only when they call the function.
func prometheusModule(_ *loader, L *lua.LState) *lua.LTable {
	query := func(L *lua.LState) int {
		L.Insert(runLibrary(L, "prometheus.query")[0], 1)
		L.Call(L.GetTop()-1, lua.MultRet)
		return L.GetTop()
	}
	return L.SetFuncs(L.CreateTable(0, 1), map[string]lua.LGFunction{"query": query})
}

// sourceModule returns the Lua module source, with the kinds of source in Go and those in lib/source.
func (ld *loader) sourceModule(L *lua.LState) *lua.LTable {
	return withLibraryKinds(L, ld.rt, ld.rt.sources.Table(L), "source.", ld.rt.sources.Reject)
}

// remedy implements remedy {...}, which returns an event handler that repairs failed servers within safety limits, for
// example by restarting them. The logic is in lib/remedy.lua, which is loaded at the first call.
func (ld *loader) remedy(L *lua.LState) int {
	implementation := ld.modules.load(L, "remedy")
	return forwardCall(L, implementation)
}

// roll implements roll {...}, which returns the function of a job; see package rolllib.
func (ld *loader) roll(L *lua.LState) int {
	const name = "roll.job"
	implementation := runLibrary(L, name, lua.LString(name), ld.internals(L))[0]
	results := forwardCall(L, implementation)
	ld.rt.jobs.NoteRoll(L.Get(-1))
	return results
}

// forwardCall calls f with the arguments of the running Go function, and leaves one result on the Lua stack. It returns
// the number of results, so that the Go function can return it.
func forwardCall(L *lua.LState, f lua.LValue) int {
	argumentCount := L.GetTop()
	L.Insert(f, 1)
	L.Call(argumentCount, 1)
	return 1
}

// withLibraryKinds adds a function to module for each file of the library whose name begins with prefix, such as
// "source.", and returns module.
//
// The file is loaded only when the policy calls that function. The file returns a constructor, which is
// called with the policy's table and with reject. The constructor reports an invalid table through reject(TEXT) instead
// of raising an error, so that the policy continues to load and its other errors are found too.
func withLibraryKinds(L *lua.LState, rt *runtime, module *lua.LTable, prefix string, reject lua.LGFunction) *lua.LTable {
	for _, kind := range libraryNames(prefix) {
		name := prefix + kind
		module.RawSetString(kind, L.NewFunction(func(L *lua.LState) int {
			rt.RequireLoading(L, name)
			fields := L.Get(1)
			constructor := runLibrary(L, name)[0]

			endCall := host.BeginLibraryCall(L, name)
			defer endCall()
			L.CallByParam(lua.P{Fn: constructor, NRet: 1}, fields, L.NewFunction(reject))
			return 1
		}))
	}
	return module
}

// loadOnUse gives a module a metatable that loads the library file NAME.FIELD when Lua code first reads that field, so
// that a policy pays only for the files that it uses. The function load must add the field to the module.
func loadOnUse(L *lua.LState, rt *runtime, module *lua.LTable, name string, load func(L *lua.LState, field string)) {
	index := func(L *lua.LState) int {
		field := L.Get(2).String()
		if !isKindName(field) || !lib.Has(name+"."+field) {
			message := undefinedMessage(module, name, field, libraryNames(name+".")...)
			placeholder := reportUnknownName(L, rt, message)
			L.Push(placeholder)
			return 1
		}
		load(L, field)
		L.Push(module.RawGetString(field))
		return 1
	}
	meta := L.CreateTable(0, 2)
	meta.RawSetString("__index", L.NewFunction(index))
	module.Metatable = meta
}

// reportUnknownName reports that Lua code has read a field for which the library has no file. While the policy loads,
// it records the error and returns a function that does nothing, so that the file continues. Once the policy has
// loaded, ReportMisuse raises a Lua error instead.
func reportUnknownName(L *lua.LState, rt *runtime, message string) *lua.LFunction {
	// A recorded error needs a line of the policy. There is none if only the library's own code is on the stack.
	if host.Here(L).Line == 0 {
		L.RaiseError("%s", message)
	}
	rt.ReportMisuse(L, "%s", message)
	return L.NewFunction(func(*lua.LState) int { return 0 })
}

// libraryNames returns the names in the library that begin with a prefix such as "check.", with the prefix removed.
func libraryNames(prefix string) []string {
	var names []string
	for _, fullName := range lib.Names() {
		if name, ok := strings.CutPrefix(fullName, prefix); ok {
			names = append(names, name)
		}
	}
	return names
}
