package policy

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

	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/stdlib"
)

// maxRequired limits how many files a policy may load with require.
const maxRequired = 256

// A moduleLoader implements require. A module is a Lua file from the policy's directory or from the library, the part
// of LuaVS that is written in Lua. The VM lock guards it.
type moduleLoader struct {
	rt       *runtime
	reporter *errorReporter

	// files receives each of the user's files once it is compiled.
	files *compiledFiles

	// predefined holds the built-in global names with their values, so that require "json" returns the module json.
	predefined map[string]lua.LValue

	// internals creates the table of Go functions that a file of the library receives as its second argument.
	internals func(*lua.LState) *lua.LTable

	// userFiles is the set of the paths of the user's modules. Unlike files, it survives a rollback and the end of the
	// load, because the functions of those modules can still be called.
	userFiles map[string]bool

	// running lists the modules whose files are running now, the outermost first. It is used to detect cycles.
	running []string

	// loaded is the table that [moduleLoader.loadedModules] returns. It is nil until its first use.
	loaded *lua.LTable

	// lua51 is the table that [moduleLoader.lua51Names] returns. It is nil until its first use.
	lua51 *lua.LTable
}

// loadedModules returns the values of the loaded modules by name. Standard Lua calls this table package.loaded.
func (m *moduleLoader) loadedModules(L *lua.LState) *lua.LTable {
	if m.loaded == nil {
		m.loaded = L.NewTable()
		// The registry makes the table count towards the memory limit. Unlike VM.Hold, it is not affected by a
		// rollback.
		L.G.Registry.RawSetString("luavs.loaded", m.loaded)
	}
	return m.loaded
}

// errAlreadyReported ends the run of a policy whose errors have already been recorded, and is not reported itself; see
// [errorReporter.reportRunError].
var errAlreadyReported = errors.New("a required file has an error")

// require implements require(NAME), which runs a module at its first use and returns its value.
func (m *moduleLoader) require(L *lua.LState) int {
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
	module := m.load(L, name)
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

// load returns the value of a module, and runs the module first if it has not been loaded yet.
func (m *moduleLoader) load(L *lua.LState, name string) lua.LValue {
	loaded := m.loadedModules(L)
	if module := loaded.RawGetString(name); module != lua.LNil {
		return module
	}
	if module, ok := m.predefined[name].(*lua.LTable); ok {
		return module
	}
	if slices.Contains(m.running, name) {
		cycle := append(slices.Clone(m.running), name)
		L.RaiseError("require %q: requires itself: %s", name, strings.Join(cycle, " -> "))
	}

	chunk := m.compile(L, name)
	if chunk == nil {
		return m.lua51Names(L).RawGetString(name)
	}

	var module lua.LValue
	if requiredFromLibrary(name) {
		module = m.run(L, chunk, name, m.internals(L))
		module = misuse.Guard(L, name, module)
	} else {
		// A rollback removes what the file has declared, so the file must then run again at the next require.
		saveField(m.rt.VM.Undo(), loaded, lua.LString(name))
		module = m.run(L, chunk, name)
	}
	loaded.RawSetString(name, module)
	return module
}

// run calls the code of a module with its name and any further arguments. As in standard Lua, the value of the
// module is what it returns, or else what it has stored in package.loaded, or else true.
func (m *moduleLoader) run(L *lua.LState, chunk *compile.Chunk, name string, more ...lua.LValue) lua.LValue {
	m.running = append(m.running, name)
	// This is deferred because the policy may catch an error of the module with pcall, and continue.
	defer func() { m.running = m.running[:len(m.running)-1] }()

	arguments := append([]lua.LValue{lua.LString(name)}, more...)
	L.CallByParam(lua.P{Fn: L.NewFunctionFromProto(chunk.Proto()), NRet: 1}, arguments...)
	module := L.Get(-1)
	L.Pop(1)

	if module == lua.LNil {
		module = m.loadedModules(L).RawGetString(name)
	}
	if module == lua.LNil {
		module = lua.LTrue
	}
	return module
}

// compile returns the compiled code of a module, from the built-in library or from the policy's directory. It
// returns nil if there is no such file but [moduleLoader.lua51Names] provides the module, as it does for debug. Any
// other failure raises a Lua error.
func (m *moduleLoader) compile(L *lua.LState, name string) *compile.Chunk {
	if requiredFromLibrary(name) {
		chunk, err := compileLibrary(name)
		if err != nil {
			L.RaiseError("require %q: %v", name, err)
		}
		return chunk
	}

	// A reload depends on knowing all files of a policy once it has loaded. A script of luavs exec is never reloaded.
	if !m.rt.Script && !m.rt.Loading.Load() {
		L.RaiseError("require %q: files are read while the policy loads: require it outside of functions", name)
	}
	if len(*m.files) > maxRequired {
		L.RaiseError("require %q: more than %d files", name, maxRequired)
	}

	var (
		file string
		text []byte
		err  error
	)
	vm.Wait(L, func(context.Context) { file, text, err = m.readFile(name) })
	isMissing := errors.Is(err, fs.ErrNotExist)
	switch {
	case isMissing && m.lua51Names(L).RawGetString(name).Type() == lua.LTTable:
		return nil
	case isMissing && compile.ModuleCounterpart(name) != "":
		L.RaiseError("require %q: %s", name, compile.ModuleCounterpart(name))
	case isMissing:
		L.RaiseError("require %q: %v (nor is it part of LuaVS; luavs lib lists what is)", name, err)
	case err != nil:
		L.RaiseError("require %q: %v", name, err)
	}

	chunk, err := compile.Parse(path.Join(filepath.Dir(m.rt.Name), file), text)
	if err != nil {
		m.abortOnSyntaxError(L, err)
	}
	*m.files = append(*m.files, chunk)
	m.userFiles[chunk.Name()] = true
	return chunk
}

// readFile reads NAME.lua, or NAME/init.lua if only that exists. The dots in a name separate directories, unless
// the name also has a slash. The returned path is relative to the policy's directory.
func (m *moduleLoader) readFile(name string) (file string, text []byte, err error) {
	if !strings.Contains(name, "/") {
		name = strings.ReplaceAll(name, ".", "/")
	}
	file = name + ".lua"
	text, err = m.rt.Folder.Read(file)
	if !errors.Is(err, fs.ErrNotExist) {
		return file, text, err
	}

	initFile := name + "/init.lua"
	initText, initErr := m.rt.Folder.Read(initFile)
	if errors.Is(initErr, fs.ErrNotExist) {
		// If neither exists, the error names the usual file.
		return file, nil, err
	}
	return initFile, initText, initErr
}

// abortOnSyntaxError raises a Lua error because a required file could not be compiled. In a policy, it first records
// each syntax error with its own position. It does not return.
func (m *moduleLoader) abortOnSyntaxError(L *lua.LState, err error) {
	mistakes, isSyntaxError := asMistakes(err).(*LoadErrors)
	if !isSyntaxError || m.rt.Script {
		raiseVerbatim(L, err.Error())
	}
	m.reporter.addAll(mistakes)
	L.Error(&lua.LUserData{Value: errAlreadyReported}, withoutPosition)
}

// lua51Names returns the global names of standard Lua 5.1 that a policy does not have. They are provided to files
// loaded with require, so that existing libraries work. The policy file itself gets an error that names the LuaVS
// equivalent, and may use these names for its own variables.
func (m *moduleLoader) lua51Names(L *lua.LState) *lua.LTable {
	if m.lua51 != nil {
		return m.lua51
	}
	names := stdlib.Lua51(L, m.loadedModules(L))
	m.lua51 = names
	// The registry makes the table count towards the memory limit.
	L.G.Registry.RawSetString("luavs.lua51", names)
	names.ForEach(func(name, v lua.LValue) {
		if module, ok := v.(*lua.LTable); ok {
			raiseOnUndefined(L, module, name.String())
		}
	})
	return names
}
