package compile

import (
	"fmt"
	"slices"

	"github.com/yuin/gopher-lua/ast"
)

// assign splits assignments that gopher-lua would compile incorrectly. With several
// targets it assigns before it has evaluated all values: a, b = b, a gives 2 2 for 1 2.
// And it may evaluate `and`, `or` and calls in the target variable itself: then
// `up = t.ok and t.body` keeps the old value if t.ok is nil, and `x = (...)` overwrites
// the variables after x.
func (n *normalizer) assign(s *ast.AssignStmt) ast.Stmt {
	for _, target := range s.Lhs {
		if field, ok := target.(*ast.AttrGetExpr); ok {
			field.Object, field.Key = n.singleExpr(field.Object), adjustToOne(n.value(field.Key))
		} else {
			n.expr(target)
		}
	}
	s.Rhs = n.exprs(s.Rhs)
	if needsSplit(s) {
		return split(s)
	}
	return s
}

func needsSplit(s *ast.AssignStmt) bool {
	if len(s.Lhs) > 1 || len(s.Rhs) > 1 {
		return true
	}
	switch l := s.Lhs[0].(type) {
	case *ast.AttrGetExpr:
		return isConst(l.Object) // (1).x = 2 compiles to nonsense
	default:
		switch s.Rhs[0].(type) {
		case *ast.LogicalOpExpr, *ast.FuncCallExpr, *ast.Comma3Expr:
			return true
		}
	}
	return false
}

// split rewrites
//
//	a, t[k] = x, y   =>   do local o, k1, v0, v1 = t, k, x, y; o[k1] = v1; a = v0 end
//
// which evaluates from left to right and assigns from right to left, as Lua does.
func split(s *ast.AssignStmt) ast.Stmt {
	var names, values []string
	var exprs []ast.Expr
	var stmts []ast.Stmt
	hold := func(name string, i int, e ast.Expr) ast.Expr {
		name = fmt.Sprintf("(%s %d)", name, i)
		names, exprs = append(names, name), append(exprs, e)
		return at(&ast.IdentExpr{Value: name}, e)
	}
	for i, target := range s.Lhs {
		if a, ok := target.(*ast.AttrGetExpr); ok {
			held := at(&ast.AttrGetExpr{Object: hold("object", i, adjustToOne(a.Object)), Key: a.Key}, a)
			if _, fixed := a.Key.(*ast.StringExpr); !fixed {
				held.Key = hold("key", i, adjustToOne(a.Key))
			}
			target = held
		}
		value := fmt.Sprintf("(value %d)", i)
		values = append(values, value)
		stmts = append(stmts, at(&ast.AssignStmt{
			Lhs: []ast.Expr{target},
			Rhs: []ast.Expr{at(&ast.IdentExpr{Value: value}, target)},
		}, s))
	}
	slices.Reverse(stmts)
	all := at(&ast.LocalAssignStmt{Names: append(names, values...), Exprs: append(exprs, s.Rhs...)}, s)
	return at(&ast.DoBlockStmt{Stmts: append([]ast.Stmt{all}, stmts...)}, s)
}
