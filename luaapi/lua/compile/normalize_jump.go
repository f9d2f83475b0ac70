package compile

import (
	"slices"

	"github.com/yuin/gopher-lua/ast"
)

// gopher-lua shortens a jump that leads to another jump. If that one is earlier in the code, it mistakes its distance
// for the number of a label, and jumps to an arbitrary place. This file puts an instruction without effect wherever a
// backward jump could lead to a jump. Other code stays as it is, and so keeps its speed and its fingerprint.

// padLoopBody makes sure that the normalized body of a loop does not begin with a jump.
func padLoopBody(body []ast.Stmt, loop ast.Stmt) []ast.Stmt {
	if mayBeginWithJump(body) {
		return slices.Insert(body, 0, padding(loop))
	}
	return body
}

// padLabels makes sure that no jump follows a label within a normalized block.
func padLabels(block []ast.Stmt) []ast.Stmt {
	for i := len(block) - 1; i > 0; i-- {
		followsLabels := isLabel(block[i-1]) && !isLabel(block[i])
		if followsLabels && mayBeginWithJump(block[i:]) {
			block = slices.Insert(block, i, padding(block[i]))
		}
	}
	return block
}

func isLabel(stmt ast.Stmt) bool {
	_, ok := stmt.(*ast.LabelStmt)
	return ok
}

// mayBeginWithJump reports whether a block begins with break, or with something that has no code. A goto does not
// count, because its code begins with CLOSE.
func mayBeginWithJump(block []ast.Stmt) bool {
	if len(block) == 0 {
		return true
	}
	switch first := block[0].(type) {
	case *ast.BreakStmt, *ast.LabelStmt:
		return true
	case *ast.DoBlockStmt:
		return mayBeginWithJump(first.Stmts)
	}
	return false
}

// padding returns a statement that has code, but no effect.
func padding(from ast.Stmt) ast.Stmt {
	local := at(&ast.LocalAssignStmt{Names: []string{"(padding)"}}, from)
	return at(&ast.DoBlockStmt{Stmts: []ast.Stmt{local}}, from)
}
