package callback

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"io"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/host"
	"luavs/luaapi/lua/bytecode"
)

// This file hashes Lua values with everything that they refer to: the code of functions, their upvalues, and the global
// variables that they read. Comments, layout, file names and the names of local variables do not count. It runs no code
// of the policy.
//
// Fingerprints cover secrets, so they never leave the process; see engine/ha/cluster/ballot_key.go. Only the much
// shorter code hashes do.

// A Hasher hashes values of one VM. They must not change while it is in use.
type Hasher struct {
	builtins map[lua.LValue]string
	modules  lua.LValue
	methods  *lua.LTable           // of strings; may be nil
	done     map[lua.LValue]string // values that reach no cycle, so their hash is the same from everywhere
	visited  map[lua.LValue]int    // the others, numbered within one call of Of
	visits   int
	revisits int
}

// NewHasher returns a hasher. Builtins are the global variables that LuaVS defines, and modules is the table of
// those that require has loaded. Both may be nil if the values have no functions.
func NewHasher(builtins map[string]lua.LValue, modules *lua.LTable) *Hasher {
	h := &Hasher{builtins: map[lua.LValue]string{}, modules: lua.LNil, done: map[lua.LValue]string{}}
	if modules != nil {
		h.modules = modules
	}
	h.methods, _ = builtins["string"].(*lua.LTable)
	for name, v := range builtins {
		if name == "_G" { // it also has the policy's own variables
			continue
		}
		h.addBuiltin(name, v)
		if module, ok := v.(*lua.LTable); ok {
			module.ForEach(func(field, v lua.LValue) { h.addBuiltin(name+"."+field.String(), v) })
		}
	}
	return h
}

func (h *Hasher) addBuiltin(name string, v lua.LValue) {
	f, isFunction := v.(*lua.LFunction)
	isModule := v.Type() == lua.LTTable && !strings.Contains(name, ".")
	isGoFunction := isFunction && f.IsG
	if isModule || isGoFunction {
		h.builtins[v] = min(name, cmp.Or(h.builtins[v], name)) // one may have two names
	}
}

// Of returns the fingerprint of values.
func (h *Hasher) Of(values ...lua.LValue) string {
	h.visited, h.visits = map[lua.LValue]int{}, 0
	sum := sha256.New()
	for _, v := range values {
		h.write(sum, v)
	}
	return string(sum.Sum(nil))
}

// HashOfCode returns the fingerprint of the text of a function, without the values that it refers to. It reads nothing
// that can change, so it needs no VM lock. All Go functions have the same one.
func HashOfCode(f *lua.LFunction) string {
	if f.IsG {
		return ""
	}
	sum := sha256.New()
	NewHasher(nil, nil).writeCode(sum, f.Proto, &lua.LTable{})
	return string(sum.Sum(nil))
}

// IsPolicyCode reports whether a value is a function that the policy or one of its files defines.
func IsPolicyCode(v lua.LValue) bool {
	f, ok := v.(*lua.LFunction)
	return ok && f != nil && !f.IsG && !strings.HasPrefix(f.Proto.SourceName, host.LibraryPrefix)
}

func (h *Hasher) write(w io.Writer, v lua.LValue) {
	text := plainText(v)
	switch v.(type) {
	case *lua.LTable, *lua.LFunction, *lua.LUserData:
		text = h.hash(v)
	}
	fmt.Fprintf(w, "%d %d %s", v.Type(), len(text), text)
}

// plainText returns the text of a value, or nothing if that would be an address.
func plainText(v lua.LValue) string {
	switch v.(type) {
	case lua.LString, lua.LNumber, lua.LBool:
		return v.String()
	}
	return ""
}

func (h *Hasher) hash(v lua.LValue) string {
	if text, ok := h.done[v]; ok {
		return text
	}
	if number, ok := h.visited[v]; ok {
		h.revisits++
		return fmt.Sprint(number)
	}
	visits, revisits := h.visits, h.revisits
	h.visited[v] = visits
	h.visits++
	sum := sha256.New()
	io.WriteString(sum, h.builtins[v])
	switch v := v.(type) {
	case *lua.LTable:
		h.writeTable(sum, v)
	case *lua.LFunction:
		h.writeFunction(sum, v)
	case *lua.LUserData:
		writeObject(sum, v)
	}
	text := string(sum.Sum(nil))
	if h.revisits == revisits {
		h.done[v], h.visits = text, visits // numbers must not depend on what earlier calls have hashed
	}
	return text
}

// writeTable writes the entries by key. Of a module of LuaVS, it writes only the functions that the policy added.
func (h *Hasher) writeTable(w io.Writer, t *lua.LTable) {
	isModule := h.builtins[t] != ""
	var keys []lua.LValue
	for k, v := t.Next(lua.LNil); k != lua.LNil; k, v = t.Next(k) {
		if !isModule || IsPolicyCode(v) {
			keys = append(keys, k)
		}
	}
	sortKeys(keys)
	for _, k := range keys {
		h.write(w, k)
		h.write(w, t.RawGet(k))
	}
	if !isModule {
		h.write(w, t.Metatable)
	}
}

func sortKeys(keys []lua.LValue) {
	slices.SortStableFunc(keys, func(a, b lua.LValue) int {
		return cmp.Or(cmp.Compare(a.Type(), b.Type()), cmp.Compare(plainText(a), plainText(b)))
	})
}

func (h *Hasher) writeFunction(w io.Writer, f *lua.LFunction) {
	if h.builtins[f] == "require" {
		h.write(w, h.modules)
	}
	if f.IsG {
		return
	}
	h.writeCode(w, f.Proto, f.Env)
	for _, u := range f.Upvalues {
		if u != nil {
			h.write(w, u.Value())
		}
	}
}

func (h *Hasher) writeCode(w io.Writer, p *lua.FunctionProto, globals *lua.LTable) {
	fmt.Fprint(w, p.NumParameters, p.IsVarArg, p.Code, len(p.Constants), len(p.FunctionPrototypes))
	for _, constant := range p.Constants {
		h.write(w, constant)
		if h.methods != nil && IsPolicyCode(h.methods.RawGet(constant)) { // as in text:trim()
			h.write(w, h.methods.RawGet(constant))
		}
	}
	for _, v := range globalsReadBy(p, globals) {
		h.write(w, v)
	}
	for _, inner := range p.FunctionPrototypes {
		h.writeCode(w, inner, globals)
	}
}

// globalsReadBy returns the values of the global variables that a function reads, without the functions inside it.
func globalsReadBy(p *lua.FunctionProto, globals *lua.LTable) (values []lua.LValue) {
	for _, instruction := range p.Code {
		// The word after a long OP_SETLIST is a number, which may look like any instruction.
		if i := bytecode.Bx(instruction); bytecode.Operation(instruction) == lua.OP_GETGLOBAL && i < len(p.Constants) {
			values = append(values, globals.RawGet(p.Constants[i]))
		}
	}
	return values
}

// writeObject writes the class of an object, and its text if it has one.
func writeObject(w io.Writer, object *lua.LUserData) {
	if meta, ok := object.Metatable.(*lua.LTable); ok {
		io.WriteString(w, plainText(meta.RawGetString("__metatable")))
	}
	if value, ok := object.Value.(fmt.Stringer); ok {
		io.WriteString(w, value.String())
	}
}
