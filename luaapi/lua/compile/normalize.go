package compile

import (
	"fmt"

	"github.com/yuin/gopher-lua/ast"
)

// Limits on what gopher-lua compiles well.
const (
	maxTreeDepth = 3000   // its compiler is recursive
	maxConstants = 10_000 // that it sees in a function: it searches them all for each; see hiddenLiterals
	maxItems     = 25_000 // without a key, in a table constructor: it cannot count more
)

// A normalizer rewrites the parts of a syntax tree that gopher-lua v1.1.2 would compile
// incorrectly. The meaning, the order of evaluation and the line numbers stay the same.
// Each method describes the fault that it avoids.
//
// The names of new variables contain a parenthesis, so they cannot clash with others.
type normalizer struct {
	depth  int
	funcs  []*funcInfo // enclosing functions, innermost last
	hidden hiddenLiterals
	err    *Error
}

// funcInfo collects facts about a function.
type funcInfo struct {
	constants map[string]struct{}
	gotos     bool
	closures  int  // how many functions it has created so far
	restarts  int  // how many labels with code after them it has had so far
	hasExit   bool // the innermost loop needs the label of replaceBreaks
}

// chunk rewrites the main chunk.
func (n *normalizer) chunk(stmts []ast.Stmt) []ast.Stmt {
	return n.function(stmts, 1)
}

// function rewrites the body of a function that begins at line.
func (n *normalizer) function(stmts []ast.Stmt, line int) []ast.Stmt {
	f := &funcInfo{constants: map[string]struct{}{}}
	n.funcs = append(n.funcs, f)
	stmts = n.block(stmts)
	n.funcs = n.funcs[:len(n.funcs)-1]
	if f.gotos {
		stmts = append([]ast.Stmt{gotoSentinel(line)}, stmts...)
	}
	return stmts
}

// current returns the innermost function.
func (n *normalizer) current() *funcInfo { return n.funcs[len(n.funcs)-1] }

// enter increases the depth. It returns false if that is too deep, or after a mistake.
func (n *normalizer) enter(at ast.PositionHolder) bool {
	n.depth++
	if n.depth > maxTreeDepth {
		n.fail(at, "this is too long for one statement: split it")
	}
	return n.err == nil
}

func (n *normalizer) leave() { n.depth-- }

// fail records the first mistake.
func (n *normalizer) fail(at ast.PositionHolder, format string, args ...any) {
	if n.err == nil {
		n.err = &Error{Line: max(at.Line(), 1), Message: fmt.Sprintf(format, args...)}
	}
}

// constant counts the different constants that the compiler sees in a function.
func (n *normalizer) constant(at ast.PositionHolder, value string) {
	c := n.current().constants
	c[value] = struct{}{}
	if len(c) > maxConstants {
		n.fail(at, "one function uses more than %d different names and operands: put them into a table, or split the function", maxConstants)
	}
}

func (n *normalizer) block(stmts []ast.Stmt) []ast.Stmt {
	out := make([]ast.Stmt, 0, len(stmts))
	f := n.current()
	before := *f
	for i, s := range stmts {
		if !n.enter(s) {
			return out
		}
		if i > 0 && isLabel(stmts[i-1]) {
			f.restarts++
		}
		out = append(out, n.stmt(s))
		n.leave()
	}
	if f.restarts > before.restarts && f.closures > before.closures {
		out = append([]ast.Stmt{earlyClosure(out[0])}, out...)
	}
	return padLabels(out)
}

func (n *normalizer) stmt(stmt ast.Stmt) ast.Stmt {
	switch s := stmt.(type) {
	case *ast.AssignStmt:
		return n.assign(s)
	case *ast.LocalAssignStmt:
		return n.local(s)
	case *ast.FuncCallStmt:
		s.Expr = n.expr(s.Expr)
	case *ast.DoBlockStmt:
		s.Stmts = n.innerBlock(s.Stmts)
	case *ast.WhileStmt, *ast.RepeatStmt, *ast.NumberForStmt, *ast.GenericForStmt:
		return n.loopWithExit(s)
	case *ast.IfStmt:
		return n.ifElse(s)
	case *ast.FuncDefStmt:
		n.funcDef(s)
	case *ast.ReturnStmt:
		s.Exprs = n.exprs(s.Exprs)
	case *ast.GotoStmt, *ast.LabelStmt:
		n.current().gotos = true
	}
	return stmt
}

func (n *normalizer) loop(stmt ast.Stmt) ast.Stmt {
	switch s := stmt.(type) {
	case *ast.WhileStmt:
		return n.while(s)
	case *ast.RepeatStmt:
		s.Stmts = padLoopBody(n.block(s.Stmts), s)
		s.Condition = n.expr(s.Condition)
	case *ast.NumberForStmt:
		s.Init, s.Limit = n.singleExpr(s.Init), n.singleExpr(s.Limit)
		if s.Step != nil {
			s.Step = n.singleExpr(s.Step)
		}
		s.Stmts = n.block(s.Stmts)
	case *ast.GenericForStmt:
		return n.genericFor(s)
	}
	return stmt
}

// while removes a loop with a constant false condition: gopher-lua would leave invalid
// jumps in its body.
func (n *normalizer) while(s *ast.WhileStmt) ast.Stmt {
	s.Condition = n.expr(s.Condition)
	s.Stmts = n.block(s.Stmts)
	truth, constant := constantTruth(s.Condition)
	if !constant {
		return s
	}
	if !truth {
		return at(&ast.DoBlockStmt{}, s)
	}
	s.Stmts = padLoopBody(s.Stmts, s) // The condition has no code, so the loop jumps back to its body.
	return s
}

// ifElse replaces a statement with a constant condition by the branch that runs:
// gopher-lua would drop the rest of the function in some cases.
func (n *normalizer) ifElse(s *ast.IfStmt) ast.Stmt {
	s.Condition = n.expr(s.Condition)
	s.Then = n.innerBlock(s.Then)
	s.Else = n.innerBlock(s.Else)
	truth, constant := constantTruth(s.Condition)
	if !constant {
		return s
	}
	taken := s.Else
	if truth {
		taken = s.Then
	}
	return at(&ast.DoBlockStmt{Stmts: taken}, s)
}

// genericFor assigns the three values of the loop in a local statement: gopher-lua would
// not add nil for missing values, and would drop results of a call that is the last of
// several. It would also overwrite the result of the first call in `for x in f().each(t)`.
func (n *normalizer) genericFor(s *ast.GenericForStmt) ast.Stmt {
	s.Exprs = n.exprs(s.Exprs)
	s.Stmts = padLoopBody(n.block(s.Stmts), s)
	names := []string{"(for f)", "(for s)", "(for v)"}
	values := at(&ast.LocalAssignStmt{Names: names, Exprs: s.Exprs}, s)
	s.Exprs = nil
	for _, name := range names {
		s.Exprs = append(s.Exprs, at(&ast.IdentExpr{Value: name}, s))
	}
	return at(&ast.DoBlockStmt{Stmts: []ast.Stmt{values, s}}, s)
}

// local makes `local f = function ... f ... end` differ from `local function f`: in the
// first, the f inside is not the new variable, but gopher-lua compiles both alike. Only
// the second form has a last line in the tree.
func (n *normalizer) local(s *ast.LocalAssignStmt) ast.Stmt {
	s.Exprs = n.exprs(s.Exprs)
	if len(s.Names) == 1 && len(s.Exprs) == 1 && s.LastLine() == 0 {
		if f, ok := s.Exprs[0].(*ast.FunctionExpr); ok {
			s.Exprs = append(s.Exprs, at(&ast.NilExpr{}, f))
		}
	}
	return s
}

// funcDef rewrites `function a.b:c() end`.
func (n *normalizer) funcDef(s *ast.FuncDefStmt) {
	n.expr(s.Func)
	if s.Name.Func != nil {
		s.Name.Func = n.expr(s.Name.Func)
	} else {
		s.Name.Receiver = n.expr(s.Name.Receiver)
	}
}

// at sets the lines of node to those of from, and returns node.
func at[T ast.PositionHolder](node T, from ast.PositionHolder) T {
	node.SetLine(from.Line())
	node.SetLastLine(from.LastLine())
	return node
}
