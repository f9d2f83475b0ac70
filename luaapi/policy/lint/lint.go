// Package lint finds out from the text of a Lua file what it does with servers and events, including in lines that run
// only during an outage.
//
// It follows an object from where LuaVS provides it through variables, loops and the parameters of named functions. A
// variable counts as an object only if everything that the file assigns to it is one; its name means nothing.
//
//	walk.go       the variables, calls and indexing of a file
//	callbacks.go  what functions receive
//	value.go      what an expression is
package lint

import (
	"slices"
	"strings"

	"github.com/yuin/gopher-lua/ast"
)

// A Class is a kind of object, by its name in messages.
type Class string

// These are the classes of a [Use].
const (
	Service Class = "virtual server"
	Server  Class = "real server"
	Event   Class = "event"
	Stats   Class = "table of stats"
)

// A Use is a place where the code has an object.
type Use struct {
	Line  int
	Class Class

	// Field is the name of the field or method, if the code uses one.
	Field string
}

// A Literal is a string that is written out in the code.
type Literal struct {
	Line int
	Text string
}

// A Report says what a file does with objects.
type Report struct {
	Fields []Use

	// SnapshotKeys are the objects of one decision that are keys of a table which outlives that decision.
	SnapshotKeys []Use

	// MemberKeys are the items of vs.members that are keys of a table.
	MemberKeys []Use

	// QuorumConditions are the conditions that consist of vs.quorum.
	QuorumConditions []Use

	// JSONPaths are the arguments of calls such as res:json "db.status", whatever the object is.
	JSONPaths []Literal

	// These are true unless the text rules it out.
	MayAddServers, MaySetWeights bool

	// MayAssignWeights is like MaySetWeights, but leaves out the weights that checks return.
	MayAssignWeights bool
}

// Inspect examines the statements of a file.
func Inspect(stmts []ast.Stmt) (r Report) {
	f := walk(stmts)
	f.bindParameters()
	for _, a := range f.accesses {
		r.noteField(f, a)
		r.noteKey(f, a)
	}
	for _, call := range f.calls {
		r.noteJSONPath(call)
	}
	for _, condition := range f.conditions {
		if f.valueOf(condition).class == quorum {
			r.QuorumConditions = append(r.QuorumConditions, Use{Line: condition.Line(), Class: Service})
		}
	}
	for _, fn := range f.functions {
		if fn.isCheck && slices.ContainsFunc(fn.returns, hasWeight) {
			r.MaySetWeights = true
		}
	}
	return r
}

func (r *Report) noteField(f *file, a access) {
	name, isNamed := a.key.(*ast.StringExpr)
	if !isNamed {
		return
	}
	class := f.valueOf(a.object).class
	if slices.Contains([]Class{Service, Server, Event, Stats}, class) {
		r.Fields = append(r.Fields, Use{Line: a.line, Class: class, Field: name.Value})
	}
	if name.Value == "add" && class != metric {
		r.MayAddServers = true
	}
	if name.Value == "weight" && a.isWrite {
		r.MaySetWeights = true
		r.MayAssignWeights = true
	}
}

func (r *Report) noteJSONPath(call *ast.FuncCallExpr) {
	if call.Method != "json" || len(call.Args) == 0 {
		return
	}
	path, isLiteral := call.Args[0].(*ast.StringExpr)
	if isLiteral {
		r.JSONPaths = append(r.JSONPaths, Literal{Line: path.Line(), Text: path.Value})
	}
}

func (r *Report) noteKey(f *file, a access) {
	key := f.valueOf(a.key)
	use := Use{Line: a.line, Class: key.class}
	switch {
	case key.class != Service && key.class != Server:
	case key.isMember:
		r.MemberKeys = append(r.MemberKeys, use)
	case key.snapshotOf != nil && f.outlives(a.object, key.snapshotOf):
		r.SnapshotKeys = append(r.SnapshotKeys, use)
	}
}

// outlives reports whether a table is reached through a variable that is declared around a function.
func (f *file) outlives(table ast.Expr, fn *function) bool {
	if field, isField := table.(*ast.AttrGetExpr); isField {
		return f.outlives(field.Object, fn)
	}
	v := f.variables[table]
	for outer := fn.outer; v != nil && outer != nil; outer = outer.outer {
		if v.owner == outer {
			return true
		}
	}
	return false
}

// hasWeight reports whether a check function may pass with a weight, which is its third result.
func hasWeight(results []ast.Expr) bool {
	const withWeight = 3
	if len(results) < withWeight || isFalse(results[0]) {
		return false
	}
	// A percentage only scales the declared weight.
	text, isText := results[withWeight-1].(*ast.StringExpr)
	return !isText || !strings.HasSuffix(text.Value, "%")
}
