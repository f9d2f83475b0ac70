package luaapi

import (
	"context"
	"errors"
	"fmt"
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/args"
	"luavs/luaapi/host"
	"luavs/luaapi/syntax"
	"luavs/luaapi/vm"
)

// This file finds misspelt and unintended global names by examining the compiled code of a policy while it loads. Lua
// itself would notice them only when the code runs, which for an event handler may be during an outage.

// A nameInFile is a global variable such as "jit", or a field of a module such as "os.getenv", as one file uses it.
type nameInFile struct{ file, name string }

// A globalUse is one read or write of a global variable, or of a field of one, in a file of the policy.
type globalUse struct {
	syntax.Use
	file string
}

func (u globalUse) position() host.Position { return host.Position{File: u.file, Line: u.Line} }

// validateNames reports the global names that the policy uses but never defines, and its misuse of built-in ones. If
// runFailed is true, an error has ended the file early. An assignment anywhere in the source then counts as a
// definition, because it may not have been reached.
func (ld *loader) validateNames(ctx context.Context, runFailed bool) error {
	var uses []globalUse
	for _, chunk := range ld.chunks {
		for _, u := range chunk.Globals() {
			uses = append(uses, globalUse{Use: u, file: chunk.Name()})
		}
	}
	hasDynamicDefinitions := slices.ContainsFunc(uses, mayDefineDynamically)
	// The code that did not run might have defined any name through _G or rawset, so no name is provably undefined.
	if runFailed && hasDynamicDefinitions {
		return nil
	}

	return ld.rt.VM.Do(ctx, func(L *lua.LState) error {
		defined := ld.definedNames(L, uses, runFailed)
		optional := ld.optionalNames(L, uses, defined)
		for _, u := range uses {
			isOptionalField := u.Field != "" && optional[nameInFile{u.file, u.Name + "." + u.Field}]
			if !isOptionalField && !optional[nameInFile{u.file, u.Name}] {
				ld.validateUse(L, u, defined[u.Name])
			}
		}
		if !runFailed && !hasDynamicDefinitions {
			ld.validateOwnGlobals(L, uses)
		}
		return nil
	})
}

// definedNames returns the set of the used global variables that exist. That includes those that were set to nil.
func (ld *loader) definedNames(L *lua.LState, uses []globalUse, runFailed bool) map[string]bool {
	defined := map[string]bool{}
	for _, u := range uses {
		if defined[u.Name] {
			continue
		}
		hasValue := L.G.Global.RawGetString(u.Name) != lua.LNil
		mayBeUnreached := u.Write && runFailed
		defined[u.Name] = hasValue || mayBeUnreached || ld.rt.VM.Declared(lua.LString(u.Name))
	}
	return defined
}

// optionalNames returns the undefined names that are nevertheless not an error in a file. Besides
// [loader.unknowableNames], these are:
//
//   - names whose existence the file tests, as in "if jit then", unless they look like typos;
//   - in a file loaded with require, names from other versions of Lua, which portable libraries often support.
func (ld *loader) optionalNames(L *lua.LState, uses []globalUse, defined map[string]bool) map[nameInFile]bool {
	optional := ld.unknowableNames(uses, defined)
	for _, u := range uses {
		if u.Write {
			continue
		}

		// For a built-in module it is the field that may be undefined, and otherwise the variable.
		table := L.G.Global
		name := u.Name
		purpose := u.Purpose
		if module, ok := ld.predefined[u.Name].(*lua.LTable); ok && u.Field != "" {
			table = module
			name = u.Field
			purpose = u.FieldPurpose
		}
		isGlobal := table == L.G.Global
		exists := (isGlobal && defined[name]) || table.RawGetString(name) != lua.LNil
		if exists {
			continue
		}

		fullName := u.Name
		if !isGlobal {
			fullName += "." + name
		}
		_, isFromOtherLua := syntax.Counterpart(fullName)
		isForPortability := isFromOtherLua && u.file != ld.rt.Name
		isTypo := !isFromOtherLua && (foreignNames[name] != "" || isMisspelling(table, name))
		isTested := !isTypo && purpose() == syntax.Tested
		if isForPortability || isTested {
			optional[nameInFile{u.file, fullName}] = true
		}
	}
	return optional
}

// unknowableNames returns the undefined names in files loaded with require that may well exist when their code runs. A
// file that calls setfenv can give its functions other global variables, so any name may exist. A file that accesses _G
// can set variables through that table, so a name is accepted unless the file calls or indexes it, which would fail on
// nil.
func (ld *loader) unknowableNames(uses []globalUse, defined map[string]bool) map[nameInFile]bool {
	used := map[nameInFile]bool{}
	calledOrIndexed := map[nameInFile]bool{}
	for _, u := range uses {
		if u.file == ld.rt.Name {
			continue
		}
		name := nameInFile{u.file, u.Name}
		used[name] = true
		readsUndefined := !u.Write && !defined[u.Name]
		if readsUndefined && !calledOrIndexed[name] {
			calledOrIndexed[name] = u.Purpose() == syntax.Needed
		}
	}

	unknowable := map[nameInFile]bool{}
	for _, u := range uses {
		if defined[u.Name] {
			continue
		}
		name := nameInFile{u.file, u.Name}
		setsEnvironments := used[nameInFile{u.file, "setfenv"}]
		accessesGlobalTable := used[nameInFile{u.file, "_G"}]
		mayBeSetThroughTable := accessesGlobalTable && !calledOrIndexed[name]
		if setsEnvironments || mayBeSetThroughTable {
			unknowable[name] = true
		}
	}
	return unknowable
}

// validateOwnGlobals reports global variables that the policy probably did not intend. A variable that is assigned only
// inside functions is an error, because it most likely lacks "local". An unused function gets only a hint, because an
// operator may call it with luavs eval.
func (ld *loader) validateOwnGlobals(L *lua.LState, uses []globalUse) {
	isRead := map[string]bool{}
	isSetAtTopLevel := map[string]bool{}
	for _, u := range uses {
		if !u.Write {
			isRead[u.Name] = true
		} else if !u.Inside {
			isSetAtTopLevel[u.Name] = true
		}
	}

	reported := map[string]bool{}
	for _, u := range uses {
		if !u.Write || reported[u.Name] {
			continue
		}
		value := L.G.Global.RawGetString(u.Name)
		_, isBuiltIn := ld.predefined[u.Name]
		if isBuiltIn || value == lua.LNil {
			continue
		}
		switch {
		case !isSetAtTopLevel[u.Name]:
			ld.errorf(u.position(), "%q is a global variable that only functions set, and all of them share: "+
				`write "local %s", or set it outside of functions first`, u.Name, u.Name)
			reported[u.Name] = true
		case !isRead[u.Name] && value.Type() == lua.LTFunction:
			const format = "the policy does not use the function %q; remove it unless it is meant for luavs eval"
			ld.hints.add(u.position(), fmt.Sprintf(format, u.Name))
			reported[u.Name] = true
		}
	}
}

// mayDefineDynamically reports whether a use allows code to define global variables with computed names, as in _G[name]
// = 1.
func mayDefineDynamically(u globalUse) bool { return u.Name == "_G" || u.Name == "rawset" }

// validateUse reports what is wrong with one use of a global variable. The argument isDefined says whether the variable
// exists after the file has run.
func (ld *loader) validateUse(L *lua.LState, u globalUse, isDefined bool) {
	if u.Write {
		ld.validateWrite(L, u, isDefined)
	} else {
		ld.validateRead(L, u, isDefined)
	}
}

func (ld *loader) validateWrite(L *lua.LState, u globalUse, isDefined bool) {
	_, isBuiltIn := ld.predefined[u.Name]
	switch {
	case isBuiltIn:
		ld.errorf(u.position(), `%q is a built-in name: choose another, or write "local %s"`, u.Name, u.Name)
	case !isDefined:
		ld.errorf(u.position(), "%q would become a global variable while the policy runs: "+
			`write "local %s", or set it while the file loads%s`, u.Name, u.Name, suggestFrom(L.G.Global, u.Name))
	}
}

func (ld *loader) validateRead(L *lua.LState, u globalUse, isDefined bool) {
	builtIn, isBuiltIn := ld.predefined[u.Name]
	if !isDefined {
		if g := findFallback(u.Name); g != nil {
			ld.validateFallbackField(L, u, g)
			return
		}
		if !isBuiltIn {
			ld.errorf(u.position(), "%s", undefinedMessage(L.G.Global, "", u.Name))
			return
		}
	}

	readsFieldOfBuiltIn := u.Field != "" && L.G.Global.RawGetString(u.Name) == builtIn
	if !readsFieldOfBuiltIn {
		return
	}
	err := validateModuleField(L, builtIn, u.Field)
	if err == nil && !ld.hasMistakeAt(u.position()) {
		err = ld.rt.Allow.Forbids(u.Name, u.Field)
	}
	if err != nil {
		ld.errorf(u.position(), "%s", err)
	}
	ld.validateCallPermissions(u)
}

// validateFallbackField reports an unknown field of a built-in module that is not stored in _G; see
// [global.isFallback].
func (ld *loader) validateFallbackField(L *lua.LState, u globalUse, g *global) {
	if u.Field == "" {
		return
	}
	module := ld.fallback(L, g)
	if err := validateModuleField(L, module, u.Field); err != nil {
		ld.errorf(u.position(), "%s", err)
	}
}

// validateCallPermissions reports a call whose literal arguments name a variable, a program or a file that the policy
// is not allowed to use. It skips a line that already has an error, which is probably the same one.
func (ld *loader) validateCallPermissions(u globalUse) {
	needsPermission := u.Name == "env" || u.Name == "exec" || u.Name == "file"
	if !needsPermission || ld.hasMistakeAt(u.position()) {
		return
	}
	calls := ld.chunkOf(u.file).ModuleCalls(u.Line, u.Name+"."+u.Field)
	for _, call := range calls {
		if err := ld.rt.Allow.ForbidsCall(u.Name, u.Field, call); err != nil {
			ld.errorf(u.position(), "%s", err)
		}
	}
}

// hasMistakeAt reports whether an error was already recorded for a line.
func (ld *loader) hasMistakeAt(at host.Position) bool {
	return slices.ContainsFunc(ld.mistakes.List, func(m Mistake) bool {
		return m.File == at.File && m.Line == at.Line
	})
}

// isMisspelling reports whether name is probably a typo for a key of the table: the two are similar, and begin with the
// same letter.
func isMisspelling(t *lua.LTable, name string) bool {
	nearest, ok := args.Nearest(name, namesIn(t))
	return ok && nearest[0] == name[0]
}

// suggestFrom returns a suffix for an error message that suggests a key of the table similar to name, or "".
func suggestFrom(t *lua.LTable, name string) string { return args.Hint(name, namesIn(t)) }

func namesIn(t *lua.LTable) (names []string) {
	t.ForEach(func(k, _ lua.LValue) { names = append(names, k.String()) })
	return names
}

// validateModuleField reads a field of a built-in module as Lua code would, and returns the error that the module
// raises if it has no such field. The error has no position, because the caller knows the line that matters.
func validateModuleField(L *lua.LState, module lua.LValue, name string) error {
	t, isTable := module.(*lua.LTable)
	if !isTable || t == L.G.Global {
		return nil
	}
	readField := L.NewFunction(func(L *lua.LState) int {
		L.GetField(t, name)
		return 0
	})
	_, err := vm.Call(L, readField)

	var luaErr *vm.Error
	if errors.As(err, &luaErr) {
		return errors.New(luaErr.Message)
	}
	return err
}
