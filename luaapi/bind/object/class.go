package object

import (
	"maps"
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/misuse"
)

// A Class describes Lua objects whose fields and methods run Go code. It belongs to one
// VM. For objects that only show values, use a [View].
type Class[T any] struct {
	Name    string // as messages call an object: "service"
	Fields  map[string]func(*lua.LState, T) lua.LValue
	Methods map[string]func(*lua.LState, T) int

	// Write assigns a field; nil for read-only objects.
	Write func(L *lua.LState, v T, field string, value lua.LValue)
	Equal func(a, b T) bool // nil: an object is equal to itself only
	Print func(T) string    // for tostring
	Call  lua.LGFunction    // runs when an object is called as a function; nil: that is an error

	meta    *lua.LTable
	readers map[string]reader[T] // nil until a field is read, which many policies never do
}

// Object returns a new object for a value.
func (c *Class[T]) Object(L *lua.LState, v T) *lua.LUserData {
	if c.meta == nil {
		c.meta = c.metatable(L)
	}
	return &lua.LUserData{Value: v, Env: L.Env, Metatable: c.meta}
}

// Value returns the value of an object of this class, or false for anything
// else.
func (c *Class[T]) Value(v lua.LValue) (T, bool) {
	if ud, ok := v.(*lua.LUserData); ok {
		t, ok := ud.Value.(T)
		return t, ok
	}
	var none T
	return none, false
}

// Argument returns argument n, which must be an object of this class.
func (c *Class[T]) Argument(L *lua.LState, n int, what string) T {
	v, ok := c.Value(L.Get(n))
	if !ok {
		L.RaiseError("%s: argument %d: want a %s, got %s", what, n, c.Name, args.Show(L.Get(n)))
	}
	return v
}

func (c *Class[T]) metatable(L *lua.LState) *lua.LTable {
	meta := L.CreateTable(0, 8)
	meta.RawSetString(classKey, &lua.LUserData{Value: c, Metatable: lua.LNil})
	meta.RawSetString("__metatable", lua.LString(c.Name))
	meta.RawSetString("__index", L.NewFunction(c.read))
	meta.RawSetString("__newindex", L.NewFunction(c.set))
	meta.RawSetString("__tostring", L.NewFunction(func(L *lua.LState) int {
		v, _ := c.Value(L.Get(1))
		L.Push(lua.LString(c.Print(v)))
		return 1
	}))
	meta.RawSetString("__concat", L.NewFunction(concat))
	if c.Equal != nil {
		meta.RawSetString("__eq", L.NewFunction(c.same))
	}
	if c.Call != nil {
		meta.RawSetString("__call", L.NewFunction(c.Call))
	}
	return meta
}

// self returns the object a method is called on.
func (c *Class[T]) self(L *lua.LState, method string) T {
	v, ok := c.Value(L.Get(1))
	if !ok {
		L.RaiseError("%s.%s: want a %s before the colon, as in %s:%s(), got %s", c.Name, method, c.Name, c.Name, method, args.Show(L.Get(1)))
	}
	return v
}

// reader reads one name of an object: a method or a field.
type reader[T any] struct {
	method lua.LValue
	field  func(*lua.LState, T) lua.LValue
}

func (c *Class[T]) newReaders(L *lua.LState) map[string]reader[T] {
	readers := make(map[string]reader[T], len(c.Fields)+len(c.Methods))
	for name, field := range c.Fields {
		readers[name] = reader[T]{field: field}
	}
	for name, method := range c.Methods {
		f := L.NewFunction(func(L *lua.LState) int { return method(L, c.self(L, name)) })
		readers[name] = reader[T]{method: misuse.GuardMethod(L, c.Name, name, f)}
	}
	return readers
}

func (c *Class[T]) read(L *lua.LState) int {
	if c.readers == nil {
		c.readers = c.newReaders(L)
	}
	v, _ := c.Value(L.Get(1))
	name, _ := L.Get(2).(lua.LString)
	switch r := c.readers[string(name)]; {
	case r.field != nil:
		L.Push(r.field(L, v))
	case r.method != nil:
		L.Push(r.method)
	default:
		L.RaiseError("a %s has no field %s%s", c.Name, args.Show(L.Get(2)), args.Hint(string(name), c.Names()))
	}
	return 1
}

func (c *Class[T]) set(L *lua.LState) int {
	v, _ := c.Value(L.Get(1))
	name := lua.LVAsString(L.Get(2))
	switch {
	case c.Fields[name] == nil:
		L.RaiseError("a %s has no field %s to write%s", c.Name, args.Show(L.Get(2)), args.Hint(name, slices.Collect(maps.Keys(c.Fields))))
	case c.Write == nil:
		L.RaiseError("a %s is read only: %s cannot be written", c.Name, name)
	}
	c.Write(L, v, name, L.Get(3))
	return 0
}

func (c *Class[T]) same(L *lua.LState) int {
	a, okA := c.Value(L.Get(1))
	b, okB := c.Value(L.Get(2))
	L.Push(lua.LBool(okA && okB && c.Equal(a, b)))
	return 1
}

// Names returns the names of all fields and methods.
func (c *Class[T]) Names() []string {
	return slices.AppendSeq(slices.Collect(maps.Keys(c.Fields)), maps.Keys(c.Methods))
}

// classKey is where a metatable has its class.
const classKey = "class"

func (c *Class[T]) members() (fields, methods []string) {
	return slices.Collect(maps.Keys(c.Fields)), slices.Collect(maps.Keys(c.Methods))
}

// Members returns the names that an object of a [Class] or a [View] has, in any order. Other values have none.
func Members(v lua.LValue) (fields, methods []string) {
	ud, ok := v.(*lua.LUserData)
	if !ok {
		return nil, nil
	}
	meta, ok := ud.Metatable.(*lua.LTable)
	if !ok {
		return nil, nil
	}
	if class, ok := meta.RawGetString(classKey).(*lua.LUserData); ok {
		return class.Value.(interface{ members() (_, _ []string) }).members()
	}
	if meta.RawGetString("fields").Type() != lua.LTTable {
		return nil, nil
	}
	return Keys(meta, "fields"), Keys(meta, "methods")
}
