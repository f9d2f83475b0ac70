package luaapi

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/args"
	"luavs/luaapi/internal/surplus"
	"luavs/luaapi/syntax"
	"luavs/luaapi/vm"
)

// maxRequired bounds how many files a policy may require.
const maxRequired = 256

// required has the modules that a policy has loaded with require. The VM lock guards it.
type required struct {
	values *lua.LTable     // see loadedModules
	files  map[string]bool // names of their chunks
	lua51  *lua.LTable     // see undefinedGlobal
	under  []string        // modules that are being loaded, the outermost first
}

func newRequired() required { return required{files: map[string]bool{}} }

// loadedModules returns the values of the loaded modules by name, which libraries know as package.loaded.
func (ld *loader) loadedModules(L *lua.LState) *lua.LTable {
	if ld.required.values == nil {
		ld.required.values = L.NewTable()
		L.G.Registry.RawSetString("luavs.loaded", ld.required.values) // so that it counts as memory, even after a rollback
	}
	return ld.required.values
}

// errNoted ends the run of a policy after a mistake that has been recorded.
var errNoted = errors.New("a required file has an error")

// require implements require(NAME). It runs a module at its first use, and returns its
// value.
func (ld *loader) require(L *lua.LState) int {
	text, _ := L.Get(1).(lua.LString)
	name := string(text)
	if !isModuleName(name) {
		L.RaiseError(`require: want the name of a module such as "keepalived", or of a file beside this one: "farm" is farm.lua, "lib.farm" is lib/farm.lua and "conf.d/farm" is conf.d/farm.lua; got %s`, args.Show(L.Get(1)))
	}
	if !strings.Contains(name, ".") {
		name = strings.ReplaceAll(name, "/", ".") // two ways to write one name
	}
	L.Push(ld.requireName(L, name))
	return 1
}

// isModuleName reports whether a name consists of words with dots between them, or with slashes, where
// a word may have dots inside. Such a name cannot become a path that leaves the policy's directory.
func isModuleName(name string) bool {
	odd := func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') && r != '_' && r != '-'
	}
	for word := range strings.SplitSeq(strings.ReplaceAll(name, "/", "."), ".") {
		if word == "" || strings.ContainsFunc(word, odd) {
			return false
		}
	}
	return !strings.HasSuffix(name, ".lua")
}

func (ld *loader) requireName(L *lua.LState, name string) lua.LValue {
	loaded := ld.loadedModules(L)
	if v := loaded.RawGetString(name); v != lua.LNil {
		return v
	}
	if module, ok := ld.predefined[name].(*lua.LTable); ok {
		return module
	}
	if slices.Contains(ld.required.under, name) {
		L.RaiseError("require %q: requires itself: %s", name, strings.Join(append(ld.required.under, name), " -> "))
	}
	chunk := ld.requiredChunk(L, name)
	if chunk == nil {
		return ld.lua51(L).RawGetString(name)
	}
	ld.required.under = append(ld.required.under, name)
	defer func() { ld.required.under = ld.required.under[:len(ld.required.under)-1] }() // pcall may catch an error
	L.Push(L.NewFunctionFromProto(chunk.Proto()))
	L.Push(lua.LString(name))
	given := 1
	if requiredFromLibrary(name) {
		L.Push(ld.internals(L))
		given++
	} else {
		ld.saveField(loaded, lua.LString(name)) // a rollback takes back what the file declares, so it has to run again
	}
	L.Call(given, 1)
	v := L.Get(-1)
	L.Pop(1)
	if v == lua.LNil {
		v = loaded.RawGetString(name)
	}
	if v == lua.LNil {
		v = lua.LTrue
	}
	if requiredFromLibrary(name) {
		v = surplus.Guard(L, name, v)
	}
	loaded.RawSetString(name, v)
	return v
}

// requiredChunk returns the text of a module: a part of the library, or a file in the
// policy's directory. It returns nil for a module of Lua 5.1, such as debug, that no file replaces.
func (ld *loader) requiredChunk(L *lua.LState, name string) *syntax.Chunk {
	if requiredFromLibrary(name) {
		chunk, err := parseLibrary(name)
		if err != nil {
			L.RaiseError("require %q: %v", name, err)
		}
		return chunk
	}
	if !ld.rt.Script && !ld.rt.Loading.Load() {
		L.RaiseError("require %q: files are read while the policy loads: require it outside of functions", name)
	}
	if len(ld.chunks) > maxRequired {
		L.RaiseError("require %q: more than %d files", name, maxRequired)
	}
	var file string
	var text []byte
	var err error
	vm.Wait(L, func(context.Context) { file, text, err = ld.readModuleFile(name) })
	switch {
	case errors.Is(err, fs.ErrNotExist) && ld.lua51(L).RawGetString(name).Type() == lua.LTTable:
		return nil
	case errors.Is(err, fs.ErrNotExist) && syntax.ModuleCounterpart(name) != "":
		L.RaiseError("require %q: %s", name, syntax.ModuleCounterpart(name))
	case errors.Is(err, fs.ErrNotExist):
		L.RaiseError("require %q: %v (nor is it part of LuaVS; luavs lib lists what is)", name, err)
	case err != nil:
		L.RaiseError("require %q: %v", name, err)
	}
	chunk, err := syntax.Parse(path.Join(filepath.Dir(ld.rt.Name), file), text)
	if err != nil {
		ld.abandon(L, err)
	}
	ld.chunks, ld.required.files[chunk.Name()] = append(ld.chunks, chunk), true
	return chunk
}

// readModuleFile reads NAME.lua, or else NAME/init.lua.
func (ld *loader) readModuleFile(name string) (file string, text []byte, err error) {
	if !strings.Contains(name, "/") {
		name = strings.ReplaceAll(name, ".", "/")
	}
	if text, err = ld.rt.Folder.Read(name + ".lua"); errors.Is(err, fs.ErrNotExist) {
		if text, err := ld.rt.Folder.Read(name + "/init.lua"); !errors.Is(err, fs.ErrNotExist) {
			return name + "/init.lua", text, err
		}
	}
	return name + ".lua", text, err
}

// abandon ends the run because a required file has syntax errors.
func (ld *loader) abandon(L *lua.LState, err error) {
	noted := asMistakes(err)
	m, ok := noted.(*Mistakes)
	if !ok || ld.rt.Script {
		L.Error(lua.LString(err.Error()), 0)
	}
	ld.mistakes.List = append(ld.mistakes.List, m.List...)
	L.Error(&lua.LUserData{Value: errNoted}, 0)
}

// chunkOf returns the text of one of the policy's files, or nil.
func (ld *loader) chunkOf(file string) *syntax.Chunk {
	for _, c := range ld.chunks {
		if c.Name() == file {
			return c
		}
	}
	return nil
}
