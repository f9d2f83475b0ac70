package luaapi

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/args"
	"luavs/luaapi/internal/surplus"
	"luavs/luaapi/syntax"
	"luavs/luaapi/vm"
)

// maxRequired limits how many files a policy may load with require.
const maxRequired = 256

// requireState tracks the modules that a policy loads with require. The VM lock guards it.
type requireState struct {
	// loaded is the table that [loader.loadedModules] returns. It is nil until its first use.
	loaded *lua.LTable

	// files is the set of the paths of the user's files that were loaded.
	files map[string]bool

	// lua51 is the table that [loader.lua51] returns. It is nil until its first use.
	lua51 *lua.LTable

	// loading lists the modules that are running now, the outermost first. It is used to detect cycles.
	loading []string
}

func newRequireState() requireState { return requireState{files: map[string]bool{}} }

// loadedModules returns the values of the loaded modules by name. Standard Lua calls this table package.loaded.
func (ld *loader) loadedModules(L *lua.LState) *lua.LTable {
	if ld.required.loaded == nil {
		ld.required.loaded = L.NewTable()
		// The registry makes the table count towards the memory limit. Unlike VM.Hold, it is not affected by a
		// rollback.
		L.G.Registry.RawSetString("luavs.loaded", ld.required.loaded)
	}
	return ld.required.loaded
}

// errAlreadyReported ends the run of a policy whose errors have already been recorded, and is not reported itself.
var errAlreadyReported = errors.New("a required file has an error")

// require implements require(NAME), which runs a module at its first use and returns its value.
func (ld *loader) require(L *lua.LState) int {
	text, _ := L.Get(1).(lua.LString)
	name := string(text)
	if !isModuleName(name) {
		L.RaiseError(`require: want the name of a module such as "keepalived", or of a file beside this one: `+
			`"farm" is farm.lua, "lib.farm" is lib/farm.lua and "conf.d/farm" is conf.d/farm.lua; got %s`,
			args.Show(L.Get(1)))
	}
	// "lib/farm" and "lib.farm" name the same file, which must run only once.
	if !strings.Contains(name, ".") {
		name = strings.ReplaceAll(name, "/", ".")
	}
	module := ld.requireName(L, name)
	L.Push(module)
	return 1
}

// moduleNamePattern matches non-empty words that are separated by single dots or slashes.
var moduleNamePattern = regexp.MustCompile(`^[\w-]+([./][\w-]+)*$`)

// isModuleName reports whether require accepts a name. An accepted name cannot begin with a slash or contain "..", so
// its path cannot leave the policy's directory.
func isModuleName(name string) bool {
	return moduleNamePattern.MatchString(name) && !strings.HasSuffix(name, ".lua")
}

// requireName returns the value of a module, and runs the module first if it has not been loaded yet.
func (ld *loader) requireName(L *lua.LState, name string) lua.LValue {
	loaded := ld.loadedModules(L)
	if module := loaded.RawGetString(name); module != lua.LNil {
		return module
	}
	if module, ok := ld.predefined[name].(*lua.LTable); ok {
		return module
	}
	if slices.Contains(ld.required.loading, name) {
		cycle := append(slices.Clone(ld.required.loading), name)
		L.RaiseError("require %q: requires itself: %s", name, strings.Join(cycle, " -> "))
	}

	chunk := ld.requiredChunk(L, name)
	if chunk == nil {
		return ld.lua51(L).RawGetString(name)
	}

	var module lua.LValue
	if requiredFromLibrary(name) {
		module = ld.runModule(L, chunk, name, ld.internals(L))
		module = surplus.Guard(L, name, module)
	} else {
		// A rollback removes what the file has declared, so the file must then run again at the next require.
		ld.saveField(loaded, lua.LString(name))
		module = ld.runModule(L, chunk, name)
	}
	loaded.RawSetString(name, module)
	return module
}

// runModule calls the code of a module with its name and any further arguments. As in standard Lua, the value of the
// module is what it returns, or else what it has stored in package.loaded, or else true.
func (ld *loader) runModule(L *lua.LState, chunk *syntax.Chunk, name string, more ...lua.LValue) lua.LValue {
	ld.required.loading = append(ld.required.loading, name)
	// This is deferred because the policy may catch an error of the module with pcall, and continue.
	defer func() { ld.required.loading = ld.required.loading[:len(ld.required.loading)-1] }()

	arguments := append([]lua.LValue{lua.LString(name)}, more...)
	L.CallByParam(lua.P{Fn: L.NewFunctionFromProto(chunk.Proto()), NRet: 1}, arguments...)
	module := L.Get(-1)
	L.Pop(1)

	if module == lua.LNil {
		module = ld.loadedModules(L).RawGetString(name)
	}
	if module == lua.LNil {
		module = lua.LTrue
	}
	return module
}

// requiredChunk returns the compiled code of a module, from the built-in library or from the policy's directory. It
// returns nil if there is no such file but [loader.lua51] provides the module, as it does for debug. Any other failure
// raises a Lua error.
func (ld *loader) requiredChunk(L *lua.LState, name string) *syntax.Chunk {
	if requiredFromLibrary(name) {
		chunk, err := compileLibrary(name)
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

	var (
		file string
		text []byte
		err  error
	)
	vm.Wait(L, func(context.Context) { file, text, err = ld.readModuleFile(name) })
	isMissing := errors.Is(err, fs.ErrNotExist)
	switch {
	case isMissing && ld.lua51(L).RawGetString(name).Type() == lua.LTTable:
		return nil
	case isMissing && syntax.ModuleCounterpart(name) != "":
		L.RaiseError("require %q: %s", name, syntax.ModuleCounterpart(name))
	case isMissing:
		L.RaiseError("require %q: %v (nor is it part of LuaVS; luavs lib lists what is)", name, err)
	case err != nil:
		L.RaiseError("require %q: %v", name, err)
	}

	chunk, err := syntax.Parse(path.Join(filepath.Dir(ld.rt.Name), file), text)
	if err != nil {
		ld.abortOnSyntaxError(L, err)
	}
	ld.chunks = append(ld.chunks, chunk)
	ld.required.files[chunk.Name()] = true
	return chunk
}

// readModuleFile reads NAME.lua, or NAME/init.lua if only that exists. The dots in a name separate directories, unless
// the name also has a slash. The returned path is relative to the policy's directory.
func (ld *loader) readModuleFile(name string) (file string, text []byte, err error) {
	if !strings.Contains(name, "/") {
		name = strings.ReplaceAll(name, ".", "/")
	}
	file = name + ".lua"
	text, err = ld.rt.Folder.Read(file)
	if !errors.Is(err, fs.ErrNotExist) {
		return file, text, err
	}

	initFile := name + "/init.lua"
	initText, initErr := ld.rt.Folder.Read(initFile)
	if errors.Is(initErr, fs.ErrNotExist) {
		// If neither exists, the error names the usual file.
		return file, nil, err
	}
	return initFile, initText, initErr
}

// abortOnSyntaxError raises a Lua error because a required file could not be compiled. In a policy, it first records
// each syntax error with its own position. It does not return.
func (ld *loader) abortOnSyntaxError(L *lua.LState, err error) {
	mistakes, isSyntaxError := asMistakes(err).(*Mistakes)
	if !isSyntaxError || ld.rt.Script {
		raiseVerbatim(L, err.Error())
	}
	ld.mistakes.List = append(ld.mistakes.List, mistakes.List...)
	// The level 0 keeps Lua from adding a position, and [loader.reportRunError] skips this error.
	L.Error(&lua.LUserData{Value: errAlreadyReported}, 0)
}

// chunkOf returns the compiled code of the policy file or of a file that it has required. It returns nil for other
// files.
func (ld *loader) chunkOf(file string) *syntax.Chunk {
	for _, c := range ld.chunks {
		if c.Name() == file {
			return c
		}
	}
	return nil
}
