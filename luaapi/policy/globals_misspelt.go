package policy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/lua/vm"
)

// This file finds misspelt and unintended global names by examining the compiled code of a policy while it loads. Lua
// itself would notice them only when the code runs, which for an event handler may be during an outage.

// A nameInFile is a global variable such as jit, or a field of a module such as os.getenv, as one file uses it. For a
// variable, field is empty.
type nameInFile struct{ file, name, field string }

// A globalUse is one read or write of a global variable, or of a field of one, in a file of the policy.
type globalUse struct {
	compile.Use
	file string
}

func (u globalUse) position() host.Position { return host.Position{File: u.file, Line: u.Line} }

// variable returns the global variable that is used, without any field.
func (u globalUse) variable() nameInFile { return nameInFile{file: u.file, name: u.Name} }

// validateNames runs a [nameValidator] over all files of the policy. It must be called after the policy file has run,
// and runFailed says whether an error has ended that run early. It returns an error only if the VM cannot run.
func (ld *loader) validateNames(ctx context.Context, runFailed bool) error {
	var uses []globalUse
	for _, chunk := range ld.files {
		uses = slices.Grow(uses, len(chunk.Globals()))
		for _, u := range chunk.Globals() {
			uses = append(uses, globalUse{Use: u, file: chunk.Name()})
		}
	}
	// The code that did not run might have defined any name through _G or rawset, so no name is provably undefined.
	if runFailed && slices.ContainsFunc(uses, mayDefineDynamically) {
		return nil
	}

	return ld.rt.VM.Do(ctx, func(L *lua.LState) error {
		v := &nameValidator{
			loadEnv:     ld.loadEnv,
			L:           L,
			files:       ld.files,
			uses:        uses,
			predefined:  ld.predefined,
			replaceable: ld.replaceable,
			runFailed:   runFailed,
		}
		v.validate()
		return nil
	})
}

// A nameValidator reports the global names that a policy uses but never defines, and its misuse of built-in ones.
type nameValidator struct {
	loadEnv
	L     *lua.LState
	files compiledFiles

	// uses lists every read and write of a global variable in the files.
	uses []globalUse

	// predefined holds the built-in global names to which the policy must not assign, with their values.
	predefined map[string]lua.LValue

	// replaceable holds the other built-in global names, with their values before any assignment.
	replaceable map[string]lua.LValue

	// runFailed is true if an error has ended the file early. An assignment anywhere in the source then counts as a
	// definition, because it may not have been reached.
	runFailed bool

	// defined is the result of [nameValidator.definedNames].
	defined map[string]bool
}

// validate reports the errors and hints for all uses.
func (v *nameValidator) validate() {
	v.defined = v.definedNames()
	optional := v.optionalNames()
	for _, u := range v.uses {
		withField := nameInFile{file: u.file, name: u.Name, field: u.Field}
		if optional[u.variable()] || optional[withField] {
			continue
		}
		if u.Write {
			v.validateWrite(u)
		} else {
			v.validateRead(u)
		}
	}

	// The next step must see every assignment and every read, which _G and rawset would hide.
	if !v.runFailed && !slices.ContainsFunc(v.uses, mayDefineDynamically) {
		v.validateOwnGlobals()
	}
}

// builtIn returns the value that LuaVS has given to a global name, or nil.
func (v *nameValidator) builtIn(name string) lua.LValue {
	return cmp.Or(v.predefined[name], v.replaceable[name])
}

// definedNames returns the set of the used global variables that exist. That includes those that were set to nil.
func (v *nameValidator) definedNames() map[string]bool {
	defined := map[string]bool{}
	for _, u := range v.uses {
		if defined[u.Name] {
			continue
		}
		hasValue := v.L.G.Global.RawGetString(u.Name) != lua.LNil
		mayBeUnreached := u.Write && v.runFailed
		defined[u.Name] = hasValue || mayBeUnreached || v.rt.VM.Declared(lua.LString(u.Name))
	}
	return defined
}

// optionalNames returns the undefined names that are nevertheless not an error in a file. Besides
// [nameValidator.unknowableNames], these are:
//
//   - names whose existence the file tests, as in "if jit then", unless they look like typos;
//   - in a file loaded with require, names from other versions of Lua, which portable libraries often support.
func (v *nameValidator) optionalNames() map[nameInFile]bool {
	optional := v.unknowableNames()
	for _, u := range v.uses {
		if u.Write {
			continue
		}

		// For a built-in module it is the field that may be undefined, and otherwise the variable.
		table := v.L.G.Global
		name := u.Name
		purposeOf := u.Purpose
		if module, ok := v.builtIn(u.Name).(*lua.LTable); ok && u.Field != "" {
			table = module
			name = u.Field
			purposeOf = u.FieldPurpose
		}
		isGlobal := table == v.L.G.Global
		isDefinedGlobal := isGlobal && v.defined[name]
		exists := isDefinedGlobal || table.RawGetString(name) != lua.LNil
		if exists {
			continue
		}

		key := u.variable()
		fullName := u.Name
		if !isGlobal {
			key.field = name
			fullName += "." + name
		}
		_, isFromOtherLua := compile.Counterpart(fullName)
		isForPortability := isFromOtherLua && u.file != v.rt.Name
		isTypo := !isFromOtherLua && looksMistaken(table, name)
		isTested := !isTypo && purposeOf() == compile.Tested
		if isForPortability || isTested {
			optional[key] = true
		}
	}
	return optional
}

// unknowableNames returns the undefined names in files loaded with require that may well exist when their code runs. A
// file that calls setfenv can give its functions other global variables, so any name may exist. A file that accesses _G
// can set variables through that table, so a name is accepted unless the file calls or indexes it, which would fail on
// nil.
func (v *nameValidator) unknowableNames() map[nameInFile]bool {
	used := map[nameInFile]bool{}
	calledOrIndexed := map[nameInFile]bool{}
	for _, u := range v.uses {
		if u.file == v.rt.Name {
			continue
		}
		name := u.variable()
		used[name] = true
		readsUndefined := !u.Write && !v.defined[u.Name]
		if readsUndefined && !calledOrIndexed[name] {
			calledOrIndexed[name] = u.Purpose() == compile.Needed
		}
	}

	unknowable := map[nameInFile]bool{}
	for _, u := range v.uses {
		if v.defined[u.Name] {
			continue
		}
		name := u.variable()
		setsEnvironments := used[nameInFile{file: u.file, name: "setfenv"}]
		accessesGlobalTable := used[nameInFile{file: u.file, name: "_G"}]
		mayBeSetThroughTable := accessesGlobalTable && !calledOrIndexed[name]
		if setsEnvironments || mayBeSetThroughTable {
			unknowable[name] = true
		}
	}
	return unknowable
}

// validateOwnGlobals reports global variables that the policy probably did not intend. A variable that is assigned only
// inside functions is an error, because it most likely lacks "local". An unused function gets only a hint, because an
// operator may call it with luavs eval. So does "window = window or 60", which may be meant for an older LuaVS.
func (v *nameValidator) validateOwnGlobals() {
	isRead := map[string]bool{}
	isSetAtTopLevel := map[string]bool{}
	for _, u := range v.uses {
		if !u.Write {
			isRead[u.Name] = true
		} else if !u.Inside {
			isSetAtTopLevel[u.Name] = true
		}
	}

	reported := map[string]bool{}
	for _, u := range v.uses {
		if !u.Write || reported[u.Name] {
			continue
		}
		value := v.L.G.Global.RawGetString(u.Name)
		_, isBuiltIn := v.predefined[u.Name]
		if isBuiltIn || value == lua.LNil {
			continue
		}
		switch {
		case !isSetAtTopLevel[u.Name]:
			v.reporter.errorf(u.position(), "%q is a global variable that only functions set, and all of them share: "+
				`write "local %s", or set it outside of functions first`, u.Name, u.Name)
			reported[u.Name] = true
		case value == v.replaceable[u.Name]:
			const format = "%q is a built-in name, and keeps its built-in value; choose another name for your variable"
			v.hints.add(u.position(), fmt.Sprintf(format, u.Name))
			reported[u.Name] = true
		case !isRead[u.Name] && value.Type() == lua.LTFunction:
			const format = "the policy does not use the function %q; remove it unless it is meant for luavs eval"
			v.hints.add(u.position(), fmt.Sprintf(format, u.Name))
			reported[u.Name] = true
		}
	}
}

// mayDefineDynamically reports whether a use allows code to define global variables with computed names, as in
// _G[name] = 1.
func mayDefineDynamically(u globalUse) bool { return u.Name == "_G" || u.Name == "rawset" }

// validateWrite reports an assignment to a built-in name, or to a variable that does not exist once the file has run.
func (v *nameValidator) validateWrite(u globalUse) {
	_, isBuiltIn := v.predefined[u.Name]
	switch {
	case isBuiltIn:
		v.reporter.errorf(u.position(), `%q is a built-in name: choose another, or write "local %s"`, u.Name, u.Name)
	case !v.defined[u.Name]:
		v.reporter.errorf(u.position(), "%q would become a global variable while the policy runs: "+
			`write "local %s", or set it while the file loads%s`, u.Name, u.Name, args.Hint(u.Name, namesIn(v.L.G.Global)))
	}
}

// validateRead reports a read of an undefined variable, or of a field of a built-in module that does not exist or that
// the policy is not allowed to use.
func (v *nameValidator) validateRead(u globalUse) {
	builtIn := v.builtIn(u.Name)
	if !v.defined[u.Name] && builtIn == nil {
		v.reporter.errorf(u.position(), "%s", undefinedMessage(v.L.G.Global, "", u.Name))
		return
	}

	readsFieldOfBuiltIn := u.Field != "" && v.L.G.Global.RawGetString(u.Name) == builtIn
	if !readsFieldOfBuiltIn {
		return
	}
	err := validateModuleField(v.L, builtIn, u.Field)
	if err == nil && !v.reporter.hasErrorAt(u.position()) {
		err = v.rt.Allow.Forbids(u.Name, u.Field)
	}
	if err != nil {
		v.reporter.errorf(u.position(), "%s", err)
	}
	v.validateCallPermissions(u, builtIn)
}

// mayNeedPermission reports whether the arguments of a module's function can name something that needs a permission.
func mayNeedPermission(u globalUse, module lua.LValue) bool {
	if takesSockets(u.Name) {
		// A function that the policy has put there may reach its socket in another way, such as by running curl.
		return isBuiltInFunction(module, u.Field)
	}
	return u.Name == "env" || u.Name == "exec" || u.Name == "file"
}

// takesSockets reports whether the functions of a module can connect to Unix sockets.
func takesSockets(module string) bool {
	return module == "http" || module == "prometheus" || module == "tcp"
}

// isBuiltInFunction reports whether a field of a module is a function of LuaVS. Those that are written in Lua are Go
// functions too, because [misuse.Guard] wraps them.
func isBuiltInFunction(module lua.LValue, field string) bool {
	t, isTable := module.(*lua.LTable)
	if !isTable {
		return false
	}
	function, isFunction := t.RawGetString(field).(*lua.LFunction)
	return isFunction && function.IsG
}

// validateCallPermissions reports a call whose literal arguments name a variable, a program, a file or a socket that
// the policy is not allowed to use. A program that cannot start only gets a hint, because it may be installed later.
// It skips a line that already has an error, which is probably the same one.
func (v *nameValidator) validateCallPermissions(u globalUse, module lua.LValue) {
	if !mayNeedPermission(u, module) || v.reporter.hasErrorAt(u.position()) {
		return
	}
	function := u.Name + "." + u.Field
	for _, call := range v.files.find(u.file).ModuleCalls(u.Line, function) {
		err := v.rt.Allow.ForbidsCall(u.Name, u.Field, call)
		if err != nil {
			v.reporter.errorf(u.position(), "%s", err)
		} else {
			v.hints.inspectProgram(u.position(), function, call)
		}
	}
}

// looksMistaken reports whether a name that the table lacks comes from another language or is misspelled.
func looksMistaken(t *lua.LTable, name string) bool {
	return foreignNames[name] != "" || isMisspelling(t, name)
}

// isMisspelling reports whether name is probably a typo for a key of the table: the two are similar, and begin with the
// same letter.
func isMisspelling(t *lua.LTable, name string) bool {
	nearest, ok := args.Nearest(name, namesIn(t))
	return ok && nearest[0] == name[0]
}

// namesIn returns the keys of a table.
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
