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

// noteNames notes names that the file uses but never defines: otherwise that would
// only show when a function runs, such as the handler for a server that goes down. If
// the file has failed before its end, an assignment anywhere in it counts as a definition.
func (ld *loader) noteNames(ctx context.Context, failed bool) error {
	var uses []use
	for _, chunk := range ld.chunks {
		for _, u := range chunk.Globals() {
			uses = append(uses, use{u, chunk.Name()})
		}
	}
	if failed && slices.ContainsFunc(uses, mayDefineUnseen) {
		return nil
	}
	return ld.rt.VM.Do(ctx, func(L *lua.LState) error {
		defined := map[string]bool{}
		for _, u := range uses {
			defined[u.Name] = defined[u.Name] || L.G.Global.RawGetString(u.Name) != lua.LNil || ld.rt.VM.Declared(lua.LString(u.Name)) || u.Write && failed
		}
		optional := ld.optionalNames(L, uses, defined)
		for _, u := range uses {
			if !optional[fileName{u.file, u.Name}] && (u.Field == "" || !optional[fileName{u.file, u.Name + "." + u.Field}]) {
				ld.noteUse(L, u, defined[u.Name])
			}
		}
		if !failed && !slices.ContainsFunc(uses, mayDefineUnseen) {
			ld.noteOwn(L, uses)
		}
		return nil
	})
}

// fileName is a global variable, or a field of a module, in one of the policy's files.
type fileName struct{ file, name string }

// optionalNames returns the names that a file may use although they are undefined: those whose
// existence it tests and, in a required file, those of other kinds of Lua, which libraries support.
func (ld *loader) optionalNames(L *lua.LState, uses []use, defined map[string]bool) map[fileName]bool {
	optional := ld.unknowableNames(uses, defined)
	for _, u := range uses {
		table, name, purpose := L.G.Global, u.Name, u.Purpose
		if module, ok := ld.predefined[u.Name].(*lua.LTable); ok && u.Field != "" {
			table, name, purpose = module, u.Field, u.FieldPurpose
		}
		if u.Write || table == L.G.Global && defined[name] || table.RawGetString(name) != lua.LNil {
			continue
		}
		full := u.Name
		if table != L.G.Global {
			full += "." + name
		}
		_, elsewhere := syntax.Counterpart(full)
		mistyped := !elsewhere && (foreignNames[name] != "" || misspells(table, name))
		if elsewhere && u.file != ld.rt.Name || purpose() == syntax.Tested && !mistyped {
			optional[fileName{u.file, full}] = true
		}
	}
	return optional
}

// unknowableNames returns the undefined names that may exist when their code runs.
// If a required file looks into _G itself, only names that it calls or indexes can be told to be mistakes;
// if it sets environments, none.
func (ld *loader) unknowableNames(uses []use, defined map[string]bool) map[fileName]bool {
	optional, used, needed := map[fileName]bool{}, map[fileName]bool{}, map[fileName]bool{}
	for _, u := range uses {
		if at := (fileName{u.file, u.Name}); u.file != ld.rt.Name {
			used[at] = true
			needed[at] = needed[at] || !defined[u.Name] && !u.Write && u.Purpose() == syntax.Needed
		}
	}
	for _, u := range uses {
		if at := (fileName{u.file, u.Name}); !defined[u.Name] && (used[fileName{u.file, "setfenv"}] || used[fileName{u.file, "_G"}] && !needed[at]) {
			optional[at] = true
		}
	}
	return optional
}

// noteOwn notes global variables of the policy that are probably unintended: those that only functions set, which
// all functions share. A function that nothing uses gets only a hint, because luavs eval can call it.
func (ld *loader) noteOwn(L *lua.LState, uses []use) {
	outside, read, noted := map[string]bool{}, map[string]bool{}, map[string]bool{}
	for _, u := range uses {
		outside[u.Name] = outside[u.Name] || u.Write && !u.Inside
		read[u.Name] = read[u.Name] || !u.Write
	}
	for _, u := range uses {
		value := L.G.Global.RawGetString(u.Name)
		if _, ours := ld.predefined[u.Name]; ours || !u.Write || value == lua.LNil || noted[u.Name] {
			continue
		}
		at := host.Position{File: u.file, Line: u.Line}
		switch {
		case !outside[u.Name]:
			ld.note(at, nil, "%q is a global variable that only functions set, and all of them share: write \"local %s\", or set it outside of functions first", u.Name, u.Name)
		case !read[u.Name] && value.Type() == lua.LTFunction:
			ld.hints.add(at, fmt.Sprintf("the policy does not use the function %q; remove it unless it is meant for luavs eval", u.Name))
		default:
			continue
		}
		noted[u.Name] = true
	}
}

// use is a use of a global variable, with the file it is in.
type use struct {
	syntax.Use
	file string
}

// mayDefineUnseen reports whether code that uses this name may define others without
// naming them.
func mayDefineUnseen(u use) bool { return u.Name == "_G" || u.Name == "rawset" }

// noteUse notes a mistake in one use of a global variable.
func (ld *loader) noteUse(L *lua.LState, u use, defined bool) {
	at := host.Position{File: u.file, Line: u.Line}
	own, isOwn := ld.predefined[u.Name]
	switch {
	case u.Write && isOwn:
		ld.note(at, nil, "%q is a built-in name: choose another, or write \"local %s\"", u.Name, u.Name)
	case u.Write && !defined:
		ld.note(at, nil, "%q would become a global variable while the policy runs: write \"local %s\", or set it while the file loads%s", u.Name, u.Name, similarIn(L.G.Global, u.Name))
	case !defined && findFallback(u.Name) != nil:
		if u.Field == "" {
			return
		}
		if err := readModule(L, ld.fallback(L, findFallback(u.Name)), u.Field); err != nil {
			ld.note(at, nil, "%s", err)
		}
	case !u.Write && !defined && !isOwn:
		ld.note(at, nil, "%s", undefined(L.G.Global, "", u.Name))
	case !u.Write && u.Field != "" && L.G.Global.RawGetString(u.Name) == own:
		err := readModule(L, own, u.Field)
		if err == nil && !ld.notedAt(at) {
			err = ld.rt.Allow.Forbids(u.Name, u.Field)
		}
		if err != nil {
			ld.note(at, nil, "%s", err)
		}
		ld.noteForbiddenCall(u)
	}
}

// noteForbiddenCall notes a call of a module's function whose arguments the permissions rule out.
func (ld *loader) noteForbiddenCall(u use) {
	at := host.Position{File: u.file, Line: u.Line}
	if !slices.Contains([]string{"env", "exec", "file"}, u.Name) || ld.notedAt(at) {
		return
	}
	for _, call := range ld.chunkOf(u.file).ModuleCalls(u.Line, u.Name+"."+u.Field) {
		if err := ld.rt.Allow.ForbidsCall(u.Name, u.Field, call); err != nil {
			ld.note(at, nil, "%s", err)
		}
	}
}

// notedAt reports whether a line already has a mistake.
func (ld *loader) notedAt(at host.Position) bool {
	return slices.ContainsFunc(ld.mistakes.List, func(m Mistake) bool { return m.File == at.File && m.Line == at.Line })
}

// misspells reports whether a name is most likely that of an entry of the table. Its first letter is
// then right.
func misspells(t *lua.LTable, name string) bool {
	nearest, ok := args.Nearest(name, namesIn(t))
	return ok && nearest[0] == name[0]
}

// similarIn suggests a similar name in a table.
func similarIn(t *lua.LTable, name string) string { return args.Hint(name, namesIn(t)) }

func namesIn(t *lua.LTable) (names []string) {
	t.ForEach(func(k, _ lua.LValue) { names = append(names, k.String()) })
	return names
}

// readModule reads a field of a module, and returns the error if there is no such field.
func readModule(L *lua.LState, module lua.LValue, name string) error {
	t, ok := module.(*lua.LTable)
	if !ok || t == L.G.Global {
		return nil
	}
	_, err := vm.Call(L, L.NewFunction(func(L *lua.LState) int {
		L.GetField(t, name)
		return 0
	}))
	var e *vm.Error
	if errors.As(err, &e) {
		return errors.New(e.Message)
	}
	return err
}
