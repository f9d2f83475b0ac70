package compat

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"iter"
	"slices"
	"strings"
	"testing"
)

// A listing has one line for each fact about exported names that a program can depend on. A compatible change only
// adds lines.
type listing struct {
	lines []string
	names map[*types.TypeName]string // the one name by which a type with aliases is listed
}

// listAPI lists packages. It calls types by the names that they have in the recorded listing, if there is one, so
// that a type may move and leave an alias behind.
func listAPI(packages []*types.Package, recorded []string) []string {
	var exported []types.Object
	for _, pkg := range packages {
		for _, name := range pkg.Scope().Names() {
			if token.IsExported(name) {
				exported = append(exported, pkg.Scope().Lookup(name))
			}
		}
	}
	l := listing{names: map[*types.TypeName]string{}}
	l.nameTypes(exported, func(o types.Object) bool {
		declares := func(line string) bool { return strings.HasPrefix(line, fullName(o)+" type ") }
		return recorded == nil || slices.ContainsFunc(recorded, declares)
	})
	for _, o := range exported {
		l.addObject(o)
	}
	return l.lines
}

// nameTypes gives each type that has no name yet the first of its exported names that qualifies.
func (l *listing) nameTypes(exported []types.Object, qualifies func(name types.Object) bool) {
	for _, o := range exported {
		_, isType := o.(*types.TypeName)
		named, isNamed := types.Unalias(o.Type()).(*types.Named)
		if !isType || !isNamed || l.names[named.Obj()] != "" {
			continue
		}
		if qualifies(o) {
			l.names[named.Obj()] = fullName(o)
		}
	}
}

func fullName(o types.Object) string {
	if o.Pkg() == nil {
		return o.Name()
	}
	return strings.TrimPrefix(o.Pkg().Path(), "luavs/") + "." + o.Name()
}

func (l *listing) add(words ...string) { l.lines = append(l.lines, strings.Join(words, " ")) }

func (l *listing) addObject(o types.Object) {
	name, text := fullName(o), l.text(o.Type())
	switch o.(type) {
	case *types.Const:
		l.add(name, "const", text)
	case *types.Var:
		l.add(name, "var", text)
		if _, isFunc := o.Type().(*types.Signature); isFunc {
			l.add(name, text) // it can take the place of a function
		}
	case *types.Func:
		l.add(name, text)
	case *types.TypeName:
		if text == name {
			l.addType(name, types.Unalias(o.Type()).(*types.Named))
		} else {
			l.add(name, "type =", text)
		}
	}
}

func (l *listing) addType(name string, t *types.Named) {
	definition := l.text(t.Underlying())
	if _, isStruct := t.Underlying().(*types.Struct); isStruct {
		definition = "struct" // it may gain fields
	}
	l.add(name, "type", l.constraints(t.TypeParams())+definition)
	if types.IsInterface(t) {
		return // its methods are in one line, because a new one breaks implementations
	}
	if types.Comparable(t) {
		l.add(name, "comparable")
	}
	l.addFields(name, t)
	for method := range types.NewMethodSet(types.NewPointer(t)).Methods() {
		f := method.Obj()
		if !f.Exported() {
			continue
		}
		l.add(name, "method", f.Name(), l.text(f.Type()))
		if types.NewMethodSet(t).Lookup(nil, f.Name()) != nil {
			l.add(name, "method", f.Name(), "needs no pointer")
		}
	}
}

// addFields lists the exported fields of a struct, with those that it gets from unexported types.
func (l *listing) addFields(name string, t types.Type) {
	switch t := t.Underlying().(type) {
	case *types.Pointer:
		l.addFields(name, t.Elem())
	case *types.Struct:
		for field := range t.Fields() {
			switch {
			case field.Exported() && field.Embedded():
				l.add(name, "embeds", field.Name(), l.text(field.Type()))
			case field.Exported():
				l.add(name, "field", field.Name(), l.text(field.Type()))
			case field.Embedded():
				l.addFields(name, field.Type())
			}
		}
	}
}

// text is like [types.TypeString], but the same for identical types: it has no aliases and no names of parameters.
func (l *listing) text(t types.Type) string {
	switch t := types.Unalias(t).(type) {
	case *types.Basic:
		return types.Typ[t.Kind()].Name()
	case *types.Named:
		name := l.nameOf(t.Obj())
		for arg := range t.TypeArgs().Types() {
			name += "[" + l.text(arg) + "]"
		}
		return name
	case *types.TypeParam:
		return fmt.Sprint("T", t.Index())
	case *types.Pointer:
		return "*" + l.text(t.Elem())
	case *types.Slice:
		return "[]" + l.text(t.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), l.text(t.Elem()))
	case *types.Map:
		return "map[" + l.text(t.Key()) + "]" + l.text(t.Elem())
	case *types.Chan:
		keywords := map[types.ChanDir]string{types.SendRecv: "chan ", types.SendOnly: "chan<- ", types.RecvOnly: "<-chan "}
		return keywords[t.Dir()] + l.text(t.Elem())
	case *types.Signature:
		return l.signature(t)
	case *types.Struct:
		return "struct{" + join(t.Fields(), func(v *types.Var) string { return v.Name() + " " + l.text(v.Type()) }) + "}"
	case *types.Interface:
		if t.IsMethodSet() {
			return "interface{" + join(t.Methods(), func(f *types.Func) string { return f.Name() + " " + l.text(f.Type()) }) + "}"
		}
	}
	return t.String()
}

func (l *listing) nameOf(o *types.TypeName) string {
	if name, known := l.names[o]; known {
		return name
	}
	if !o.Exported() && o.Pkg() != nil {
		return "unexported" // no program has its name
	}
	name := fullName(o)
	if name == "encoding/json/jsontext.Value" {
		// The records have the older name, which is an alias of this type from Go 1.27 on.
		return "encoding/json.RawMessage"
	}
	return name
}

func (l *listing) signature(s *types.Signature) string {
	typeOf := func(v *types.Var) string { return l.text(v.Type()) }
	params := join(s.Params().Variables(), typeOf)
	if s.Variadic() {
		params += "..."
	}
	return fmt.Sprintf("func%s(%s) (%s)", l.constraints(s.TypeParams()), params, join(s.Results().Variables(), typeOf))
}

func (l *listing) constraints(params *types.TypeParamList) (text string) {
	for param := range params.TypeParams() {
		text += "[" + l.text(param.Constraint()) + "]"
	}
	return text
}

func join[T any](items iter.Seq[T], text func(T) string) string {
	var all []string
	for item := range items {
		all = append(all, text(item))
	}
	return strings.Join(all, ", ")
}

func TestListingTellsBreaksFromCompatibleChanges(t *testing.T) {
	for _, c := range []struct {
		before, after string
		breaks        bool
	}{
		{"func F(a []byte)", "func F(b []uint8)", false},
		{"type T struct{}", "type T struct{ N int }", false},
		{"type T int; func F(T)", "type A int; type T = A; func F(A)", false},
		{"type T int; func (*T) M()", "type T int; func (T) M()", false},
		{"type T int; func (T) M()", "type T int; func (*T) M()", true},
		{"func F()", "var F func()", false},
		{"func F()", "func G()", true},
		{"func F(...int)", "func F([]int)", true},
		{"type T struct{}", "type T struct{ hidden []int }", true},
		{"type T struct{ S string }", "type K string; type T struct{ S K }", true},
		{"type T struct{ *u }; type u struct{ N int }", "type T struct{ *u }; type u struct{}", true},
		{"type I interface{ M() }", "type I interface{ M(); n() }", true},
		{"type I interface{ M() }", "type I interface{}", true},
		{"type A int; type T = A", "type A int; type T A", true},
		{"const C = 1", "const C int = 1", true},
		{"const C = 1", "var C = 1", true},
	} {
		recorded := listAPI(compile(t, c.before), nil)
		gone := missing(recorded, listAPI(compile(t, c.after), recorded))
		if (len(gone) > 0) != c.breaks {
			t.Errorf("from %q to %q: want a break: %v; gone: %q", c.before, c.after, c.breaks, gone)
		}
	}
}

func compile(t *testing.T, declarations string) []*types.Package {
	t.Helper()
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "p.go", "package p; "+declarations, 0)
	if err != nil {
		t.Fatal(err)
	}
	config := types.Config{IgnoreFuncBodies: true}
	pkg, err := config.Check("p", files, []*ast.File{file}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return []*types.Package{pkg}
}
