package compile

import (
	"strconv"

	"github.com/yuin/gopher-lua/ast"
)

func (n *normalizer) exprs(exprs []ast.Expr) []ast.Expr {
	for i, e := range exprs {
		exprs[i] = n.value(e)
	}
	return exprs
}

// singleExpr rewrites an expression where exactly one value is needed.
func (n *normalizer) singleExpr(e ast.Expr) ast.Expr { return adjustToOne(n.expr(e)) }

func (n *normalizer) expr(expr ast.Expr) ast.Expr {
	if !n.enter(expr) {
		return expr
	}
	defer n.leave()
	switch e := expr.(type) {
	case *ast.NumberExpr:
		n.number(e)
	case *ast.StringExpr:
		n.constant(e, e.Value)
	case *ast.IdentExpr:
		n.constant(e, e.Value)
	case *ast.AttrGetExpr:
		e.Object, e.Key = n.singleExpr(e.Object), n.singleExpr(e.Key)
	case *ast.TableExpr:
		n.table(e)
	case *ast.FuncCallExpr:
		n.call(e)
	case *ast.FunctionExpr:
		n.current().closures++
		e.Stmts = n.function(e.Stmts, e.Line())
	default:
		return n.operation(expr)
	}
	return expr
}

func (n *normalizer) operation(expr ast.Expr) ast.Expr {
	switch e := expr.(type) {
	case *ast.LogicalOpExpr:
		return n.logical(e)
	case *ast.RelationalOpExpr:
		e.Lhs, e.Rhs = n.singleExpr(e.Lhs), n.singleExpr(e.Rhs)
	case *ast.StringConcatOpExpr:
		return n.concat(e)
	case *ast.ArithmeticOpExpr:
		e.Lhs, e.Rhs = n.singleExpr(e.Lhs), n.singleExpr(e.Rhs)
	case *ast.UnaryMinusOpExpr:
		e.Expr = n.singleExpr(e.Expr)
	case *ast.UnaryLenOpExpr:
		e.Expr = n.singleExpr(e.Expr)
	case *ast.UnaryNotOpExpr:
		e.Expr = n.singleExpr(e.Expr)
		if truth, constant := constantTruth(e.Expr); constant {
			return boolExpr(!truth, e)
		}
	}
	return expr
}

// table rewrites a table constructor. If the last entry has a key and its value is a
// call, gopher-lua would store the results as entries without a key, too.
func (n *normalizer) table(e *ast.TableExpr) {
	items := 0
	for _, f := range e.Fields {
		f.Value = n.value(f.Value)
		if f.Key == nil {
			items++
		} else {
			f.Key, f.Value = adjustToOne(n.value(f.Key)), adjustToOne(f.Value)
		}
	}
	if items > maxItems {
		n.fail(e, "more than %d entries in one table: compute them in a loop", maxItems)
	}
}

func (n *normalizer) call(e *ast.FuncCallExpr) {
	if e.Func != nil {
		e.Func = n.singleExpr(e.Func)
	} else {
		e.Receiver = n.singleExpr(e.Receiver)
		n.constant(e, e.Method)
	}
	e.Args = n.exprs(e.Args)
}

// number rewrites a number in decimal: gopher-lua would read a hexadecimal one above 2^63
// as NaN.
func (n *normalizer) number(e *ast.NumberExpr) {
	if f, ok := numberValue(e.Value); ok {
		e.Value = strconv.FormatFloat(f, 'g', -1, 64)
	} else {
		n.fail(e, "`%s` is not a number", e.Value)
	}
	n.constant(e, e.Value)
}

// logical evaluates `and` and `or` with a constant on the left: gopher-lua may skip the
// value.
func (n *normalizer) logical(e *ast.LogicalOpExpr) ast.Expr {
	e.Lhs, e.Rhs = n.singleExpr(e.Lhs), n.singleExpr(e.Rhs)
	truth, constant := constantTruth(e.Lhs)
	switch {
	case !constant:
		return e
	case truth == (e.Operator == "and"):
		return e.Rhs
	}
	return e.Lhs
}

// constantTruth reports whether e is a constant, and whether Lua takes it for true.
func constantTruth(e ast.Expr) (truth, constant bool) {
	switch e.(type) {
	case *ast.TrueExpr, *ast.NumberExpr, *ast.StringExpr:
		return true, true
	case *ast.FalseExpr, *ast.NilExpr:
		return false, true
	}
	return false, false
}

func isConst(e ast.Expr) bool {
	_, constant := constantTruth(e)
	return constant
}

func boolExpr(b bool, from ast.Expr) ast.Expr {
	if b {
		return at(&ast.TrueExpr{}, from)
	}
	return at(&ast.FalseExpr{}, from)
}

// adjustToOne gives e exactly one value, like parentheses.
func adjustToOne(e ast.Expr) ast.Expr {
	switch e := e.(type) {
	case *ast.FuncCallExpr:
		e.AdjustRet = true
	case *ast.Comma3Expr:
		e.AdjustRet = true
	}
	return e
}
