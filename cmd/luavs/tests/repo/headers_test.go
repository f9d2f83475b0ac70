package repo

import (
	"go/ast"
	"go/token"
	"testing"
)

// A reader takes the header of an if or a switch for a question, and overlooks a change of state in it.
func TestStyleNoHeaderHidesASideEffect(t *testing.T) {
	inspectProject(t, func(node ast.Node, file *token.File) {
		statement := headerStatement(node)
		isTolerated := isTestFile(file) && assignsErrOrOK(statement)
		if hidesSideEffect(statement) && !isTolerated {
			t.Errorf("%s: put the statement of this header on a line of its own", file.Position(node.Pos()))
		}
	})
}

// Parentheses settle the precedence, but only a name says what a part of a condition means.
func TestStyleNoConditionMixesAndWithOr(t *testing.T) {
	inspectProject(t, func(node ast.Node, file *token.File) {
		if !isTestFile(file) && mixesAndWithOr(node) {
			t.Errorf("%s: this condition mixes && and ||; name its parts, or return early", file.Position(node.Pos()))
		}
	})
}

// headerStatement returns the statement before the semicolon of an if or a switch, or nil if there is none.
func headerStatement(node ast.Node) ast.Stmt {
	switch node := node.(type) {
	case *ast.IfStmt:
		return node.Init
	case *ast.TypeSwitchStmt:
		return node.Init
	case *ast.SwitchStmt:
		return node.Init
	}
	return nil
}

// hidesSideEffect accepts only a declaration of variables.
func hidesSideEffect(statement ast.Stmt) bool {
	if statement == nil {
		return false
	}
	assignment, ok := statement.(*ast.AssignStmt)
	return !ok || assignment.Tok != token.DEFINE
}

// assignsErrOrOK reports whether a statement assigns the results of one expression, the last of them to err or ok.
func assignsErrOrOK(statement ast.Stmt) bool {
	assignment, ok := statement.(*ast.AssignStmt)
	if !ok || len(assignment.Rhs) > 1 {
		return false
	}
	last, ok := assignment.Lhs[len(assignment.Lhs)-1].(*ast.Ident)
	if !ok {
		return false
	}
	return last.Name == "err" || last.Name == "ok"
}

// mixesAndWithOr reports whether a node is one of && and ||, and has the other as an operand.
func mixesAndWithOr(node ast.Node) bool {
	condition, ok := node.(*ast.BinaryExpr)
	if !ok {
		return false
	}
	switch condition.Op {
	case token.LAND:
		return isOperation(condition.X, token.LOR) || isOperation(condition.Y, token.LOR)
	case token.LOR:
		return isOperation(condition.X, token.LAND) || isOperation(condition.Y, token.LAND)
	}
	return false
}

// isOperation reports whether an expression applies the operator, apart from parentheses and negations around it.
func isOperation(expression ast.Expr, operator token.Token) bool {
	switch expression := ast.Unparen(expression).(type) {
	case *ast.UnaryExpr:
		return isOperation(expression.X, operator)
	case *ast.BinaryExpr:
		return expression.Op == operator
	}
	return false
}
