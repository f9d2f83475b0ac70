package compile

import (
	"slices"

	"github.com/yuin/gopher-lua/ast"
)

// A closure refers to the register of a variable until the block of that variable ends. At a break, gopher-lua ends only
// the body of the loop, and not the blocks inside it, so their closures would see whatever uses the registers next. A
// goto ends all blocks that it leaves, so this file turns such a break into a goto. Other code stays as it is.

// exitLabel follows a loop whose break has become a goto.
const exitLabel = "(break)"

// innerBlock rewrites a block that is the body of neither a loop nor a function.
func (n *normalizer) innerBlock(stmts []ast.Stmt) []ast.Stmt {
	f := n.current()
	closuresBefore := f.closures
	stmts = n.block(stmts)
	if f.closures > closuresBefore && slices.ContainsFunc(stmts, isLocal) {
		f.replaceBreaks(stmts)
	}
	return stmts
}

func isLocal(stmt ast.Stmt) bool {
	_, ok := stmt.(*ast.LocalAssignStmt)
	return ok
}

// replaceBreaks replaces each break that leaves a block by a goto to the exit of the innermost loop.
func (f *funcInfo) replaceBreaks(block []ast.Stmt) {
	for i, stmt := range block {
		switch s := stmt.(type) {
		case *ast.BreakStmt:
			block[i] = at(&ast.GotoStmt{Label: exitLabel}, s)
			f.gotos, f.hasExit = true, true
		case *ast.DoBlockStmt:
			f.replaceBreaks(s.Stmts)
		case *ast.IfStmt:
			f.replaceBreaks(s.Then)
			f.replaceBreaks(s.Else)
		}
	}
}

// loopWithExit rewrites a loop, and adds its exit if a goto needs that.
func (n *normalizer) loopWithExit(loop ast.Stmt) ast.Stmt {
	f := n.current()
	outerHasExit := f.hasExit
	f.hasExit = false
	loop = n.loop(loop)
	if f.hasExit {
		exit := at(&ast.LabelStmt{Name: exitLabel}, loop)
		loop = at(&ast.DoBlockStmt{Stmts: []ast.Stmt{loop, exit}}, loop)
	}
	f.hasExit = outerHasExit
	return loop
}

// earlyClosure returns a local function that refers to itself. At a break or a backward goto, gopher-lua ends a block only
// if it has already compiled a closure over it. But after a backward goto, a closure that is further down may have run.
func earlyClosure(from ast.Stmt) ast.Stmt {
	const name = "(closure)"
	result := at(&ast.ReturnStmt{Exprs: []ast.Expr{at(&ast.IdentExpr{Value: name}, from)}}, from)
	function := at(&ast.FunctionExpr{ParList: &ast.ParList{}, Stmts: []ast.Stmt{result}}, from)
	return at(&ast.LocalAssignStmt{Names: []string{name}, Exprs: []ast.Expr{function}}, from)
}
