package luaapi

import (
	"embed"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/checkspec"
	"luavs/luaapi/host"
	"luavs/luaapi/syntax"
	"luavs/luaapi/vm"
)

// libraryFiles has the parts of LuaVS that are written in Lua: lib/check/smtp.lua is
// check.smtp, lib/policy/standard.lua is policy.standard.
//
//go:embed lib
var libraryFiles embed.FS

// libraryPath returns the file of a part of the library.
func libraryPath(name string) string {
	return path.Join("lib", strings.ReplaceAll(name, ".", "/")+".lua")
}

// Library lists the parts of LuaVS that are written in Lua, such as "check.smtp" and
// "policy.standard". [LibraryText] returns their text.
func Library() []string {
	var names []string
	fs.WalkDir(libraryFiles, "lib", func(file string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			name := strings.TrimSuffix(strings.TrimPrefix(file, "lib/"), ".lua")
			names = append(names, strings.ReplaceAll(name, "/", "."))
		}
		return err
	})
	slices.Sort(names)
	return names
}

// LibraryText returns the text of a part of the library.
func LibraryText(name string) ([]byte, error) {
	if inLibrary(name) {
		return libraryFiles.ReadFile(libraryPath(name))
	}
	kind, _ := strings.CutPrefix(name, "check.")
	if _, ok := checkspec.Kinds(&host.Host{})[kind]; ok {
		return nil, fmt.Errorf("%s is written in Go and has no Lua source; docs/reference/checks.md describes it", name)
	}
	return nil, fmt.Errorf("%q is not in the library; luavs lib lists the names", name)
}

func inLibrary(name string) bool {
	_, err := fs.Stat(libraryFiles, libraryPath(name))
	return err == nil && !strings.ContainsAny(name, "/\\")
}

// parsed has the compiled parts of the library by name. All policies share them.
var parsed sync.Map // of func() (*syntax.Chunk, error)

func parseLibrary(name string) (*syntax.Chunk, error) {
	once, _ := parsed.LoadOrStore(name, sync.OnceValues(func() (*syntax.Chunk, error) {
		text, err := LibraryText(name)
		if err != nil {
			return nil, err
		}
		return syntax.Parse(host.LibraryPrefix+name+"]", text)
	}))
	return once.(func() (*syntax.Chunk, error))()
}

// runLibrary runs a part of the library, and returns its results.
func runLibrary(L *lua.LState, name string, arguments ...lua.LValue) (results []lua.LValue) {
	chunk, err := parseLibrary(name)
	if err == nil {
		results, err = vm.Call(L, L.NewFunctionFromProto(chunk.Proto()), arguments...)
	}
	if err != nil {
		L.RaiseError("%s: %v", name, err)
	}
	return results
}

// requiredFromLibrary reports whether require takes a name from the library instead of the policy's directory.
func requiredFromLibrary(name string) bool {
	first, _, _ := strings.Cut(name, ".")
	g := findGlobal(first)
	return inLibrary(name) && (g == nil || g.canBeRequired(name))
}

// policyModule returns the module policy.
func (ld *loader) policyModule(L *lua.LState) *lua.LTable {
	module := L.CreateTable(0, 1)
	ld.loadOnUse(L, module, "policy", func(L *lua.LState, name string) {
		module.RawSetString(name, ld.requireName(L, "policy."+name))
	})
	return module
}

// prometheusModule returns the module prometheus.
func (ld *loader) prometheusModule(L *lua.LState) *lua.LTable {
	module := L.CreateTable(0, 1)
	module.RawSetString("query", runLibrary(L, "prometheus.query")[0])
	return module
}

// sourceModule returns the module source.
func (ld *loader) sourceModule(L *lua.LState) *lua.LTable {
	return ld.withLibraryKinds(L, ld.rt.sources.Table(L), "source.", ld.rt.sources.Reject)
}

// withLibraryKinds adds to a module the kinds of source or notifier that are written in Lua. Each loads when it is
// called. After its table it gets reject(TEXT), which notes a mistake, so that the file continues to load.
func (ld *loader) withLibraryKinds(L *lua.LState, module *lua.LTable, prefix string, reject lua.LGFunction) *lua.LTable {
	for _, kind := range libraryNames(prefix) {
		module.RawSetString(kind, L.NewFunction(func(L *lua.LState) int {
			ld.rt.RequireLoading(L, prefix+kind)
			fields := L.Get(1)
			L.Push(runLibrary(L, prefix+kind)[0])
			L.Push(fields)
			L.Push(L.NewFunction(reject))
			L.Call(2, 1)
			return 1
		}))
	}
	return module
}

// loadOnUse makes the parts of the library that belong to a module load at their first use, so that files which use
// none of them load faster. Load must add the field to the module.
func (ld *loader) loadOnUse(L *lua.LState, module *lua.LTable, name string, load func(L *lua.LState, field string)) {
	meta := L.CreateTable(0, 2)
	meta.RawSetString("__index", L.NewFunction(func(L *lua.LState) int {
		field := L.Get(2).String()
		if !isKindName(field) || !inLibrary(name+"."+field) {
			L.Push(ld.reportUnknownName(L, undefined(module, name, field, libraryNames(name+".")...)))
			return 1
		}
		load(L, field)
		L.Push(module.RawGetString(field))
		return 1
	}))
	module.Metatable = meta
}

// reportUnknownName reports a name that the library does not have. While the policy
// loads, it notes a mistake and returns a function that does nothing, so that the file
// continues. Later, and outside of the policy's own lines, it raises a Lua error.
func (ld *loader) reportUnknownName(L *lua.LState, complaint string) *lua.LFunction {
	if host.Here(L).Line == 0 {
		L.RaiseError("%s", complaint)
	}
	ld.rt.ReportMisuse(L, "%s", complaint)
	return L.NewFunction(func(*lua.LState) int { return 0 })
}

// libraryNames lists the library's names with a prefix such as "check.", without it.
func libraryNames(module string) []string {
	var names []string
	for _, full := range Library() {
		if name, ok := strings.CutPrefix(full, module); ok {
			names = append(names, name)
		}
	}
	return names
}
