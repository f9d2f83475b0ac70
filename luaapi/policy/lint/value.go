package lint

import (
	"cmp"

	"github.com/yuin/gopher-lua/ast"
)

// These classes only serve to find the others.
const (
	serverList Class = "list of servers"
	metric     Class = "metric"
	quorum     Class = "quorum"

	// absent is nil or false, which any variable may hold until it gets its object.
	absent Class = "absent"
)

// A value is what is known of an expression. The zero value stands for anything.
type value struct {
	class Class

	// snapshotOf is the policy function to one of whose calls the value belongs, or nil.
	snapshotOf *function

	// isMember is true for vs.members and its items.
	isMember bool
}

// or returns what is known of a value that is one of two.
func (v value) or(other value) value {
	switch {
	case v.class == absent:
		return other
	case other.class == absent:
		return v
	case v.class != other.class:
		return value{}
	}
	return value{v.class, cmp.Or(v.snapshotOf, other.snapshotOf), v.isMember || other.isMember}
}

// A member is a field of a class, or a method if its name begins with a colon.
type member struct {
	of   Class
	name string
}

// members lists those that lead to another object.
var members = map[member]struct {
	class                Class
	inSnapshot, isMember bool
}{
	{Service, "servers"}: {class: serverList, inSnapshot: true},
	{Service, "members"}: {class: serverList, isMember: true},
	{Service, "stats"}:   {class: Stats},
	{Service, "quorum"}:  {class: quorum},
	{Service, ":up"}:     {class: serverList, inSnapshot: true},
	{Service, ":down"}:   {class: serverList, inSnapshot: true},
	{Service, ":find"}:   {class: Server, inSnapshot: true},
	{Service, ":add"}:    {class: Server},
	{Server, "service"}:  {class: Service},
	{Server, "stats"}:    {class: Stats},
	{Event, "service"}:   {class: Service},
	{Event, "server"}:    {class: Server},
}

func (v value) member(name string) value {
	m := members[member{v.class, name}]
	result := value{class: m.class, isMember: m.isMember}
	if m.inSnapshot {
		result.snapshotOf = v.snapshotOf
	}
	return result
}

func (v value) item() value {
	if v.class != serverList {
		return value{}
	}
	v.class = Server
	return v
}

func (v *variable) receive(given value) {
	v.sources = append(v.sources, func() value { return given })
}

// value returns what all assignments to the variable have in common.
func (v *variable) value() value {
	if v.known != nil {
		return *v.known
	}
	// A variable that is computed from itself, or that the file never sets, may be anything.
	v.known = &value{}
	common := value{class: absent}
	for _, source := range v.sources {
		common = common.or(source())
	}
	if common.class != absent {
		v.known = &common
	}
	return *v.known
}

func (f *file) valueOf(e ast.Expr) value {
	if isFalse(e) {
		return value{class: absent}
	}
	switch e := e.(type) {
	case *ast.IdentExpr:
		return f.variables[e].value()
	case *ast.AttrGetExpr:
		if name, isNamed := e.Key.(*ast.StringExpr); isNamed {
			return f.valueOf(e.Object).member(name.Value)
		}
		return f.valueOf(e.Object).item()
	case *ast.LogicalOpExpr:
		if e.Operator == "and" {
			return f.valueOf(e.Rhs)
		}
		return f.valueOf(e.Lhs).or(f.valueOf(e.Rhs))
	case *ast.FuncCallExpr:
		return f.resultOf(e)
	}
	return value{}
}

func (f *file) resultOf(call *ast.FuncCallExpr) value {
	if call.Receiver != nil {
		return f.valueOf(call.Receiver).member(":" + call.Method)
	}
	if len(call.Args) == 0 {
		return value{}
	}
	switch f.builtInName(call.Func) {
	case "virtual_server", "monitor":
		return value{class: Service}
	case "real_server":
		return value{class: Server}
	case "metrics.counter", "metrics.gauge":
		return value{class: metric}
	case "assert", "try", "must":
		return f.valueOf(call.Args[0])
	}
	return value{}
}

// loopValue returns the value of a variable of a for loop, counted from 0.
func (f *file) loopValue(iterator ast.Expr, position int) value {
	call, isCall := iterator.(*ast.FuncCallExpr)
	if !isCall || len(call.Args) == 0 || position != 1 {
		return value{}
	}
	if name := f.builtInName(call.Func); name != "ipairs" && name != "pairs" {
		return value{}
	}
	return f.valueOf(call.Args[0]).item()
}

func isFalse(e ast.Expr) bool {
	switch e.(type) {
	case *ast.NilExpr, *ast.FalseExpr:
		return true
	}
	return false
}
