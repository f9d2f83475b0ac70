package compile

import (
	"github.com/yuin/gopher-lua/ast"

	"luavs/luaapi/lua/bytecode"
)

// maxOperands is how many values one chain of `..` can join: each needs a register.
const maxOperands = 200

// concat rewrites a chain a .. b .. c as a call, or as one string if all operands are
// constant strings.
func (n *normalizer) concat(e *ast.StringConcatOpExpr) ast.Expr {
	var operands []ast.Expr
	text, constant := "", true
	for rest := ast.Expr(e); rest != nil && len(operands) <= maxOperands; {
		operand := rest
		chain, more := rest.(*ast.StringConcatOpExpr)
		rest = nil
		if more {
			operand, rest = chain.Lhs, chain.Rhs
		}
		operand = n.singleExpr(operand)
		operands = append(operands, operand)
		s, isString := operand.(*ast.StringExpr)
		constant = constant && isString
		if constant {
			text += s.Value
		}
	}
	if len(operands) > maxOperands {
		n.fail(e, "more than %d values are joined with `..` at once: join some of them first", maxOperands)
	}
	if constant {
		return at(&ast.StringExpr{Value: text}, e)
	}
	n.constant(e, bytecode.ConcatName)
	name := at(&ast.IdentExpr{Value: bytecode.ConcatName}, e)
	return at(&ast.FuncCallExpr{Func: name, Args: operands, AdjustRet: true}, e)
}

// returnFunction wraps a chunk: local (concat) = ... return function(...) ... end. Its global
// variables may then be those of a table without the function.
func returnFunction(stmts []ast.Stmt) []ast.Stmt {
	chunk := &ast.FunctionExpr{ParList: &ast.ParList{HasVargs: true}, Stmts: stmts}
	return []ast.Stmt{
		&ast.LocalAssignStmt{Names: []string{bytecode.ConcatName}, Exprs: []ast.Expr{&ast.Comma3Expr{}}},
		&ast.ReturnStmt{Exprs: []ast.Expr{chunk}},
	}
}
