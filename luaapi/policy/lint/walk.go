package lint

import "github.com/yuin/gopher-lua/ast"

// A file holds the parts of a syntax tree that matter here.
type file struct {
	// variables says to which variable each name in the tree refers.
	variables map[ast.Expr]*variable
	functions map[ast.Expr]*function
	calls     []*ast.FuncCallExpr
	accesses  []access

	// conditions are the expressions of which the code asks only whether they are true.
	conditions []ast.Expr
}

// An access reads or writes object[key], or calls that as a method.
type access struct {
	object, key ast.Expr
	line        int
	isWrite     bool
}

// A function is written in the file, or is the file itself.
type function struct {
	outer      *function
	parameters []*variable
	returns    [][]ast.Expr
	isCheck    bool

	// hasCaller is true if the file shows what the function receives.
	hasCaller bool
}

// A variable is local, global or a parameter.
type variable struct {
	owner    *function
	isGlobal bool

	// sources compute what is assigned to the variable, anywhere in the file.
	sources []func() value

	// definition is the last expression that is assigned to it, or nil.
	definition ast.Expr

	// known is nil until [variable.value] is called.
	known *value
}

// A scope is a block of code. The outermost one has the global variables.
type scope struct {
	*file
	outer    *scope
	function *function
	names    map[string]*variable
}

func walk(stmts []ast.Stmt) *file {
	f := &file{variables: map[ast.Expr]*variable{}, functions: map[ast.Expr]*function{}}
	globals := &scope{file: f, function: &function{}, names: map[string]*variable{}}
	globals.inner().block(stmts)
	return f
}

func (s *scope) inner() *scope {
	return &scope{file: s.file, outer: s, function: s.function, names: map[string]*variable{}}
}

func (s *scope) declare(names ...string) (declared []*variable) {
	for _, name := range names {
		s.names[name] = &variable{owner: s.function, isGlobal: s.outer == nil}
		declared = append(declared, s.names[name])
	}
	return declared
}

func (s *scope) lookUp(name string) *variable {
	if v := s.names[name]; v != nil {
		return v
	}
	if s.outer == nil {
		return s.declare(name)[0]
	}
	return s.outer.lookUp(name)
}

func (s *scope) block(stmts []ast.Stmt) {
	for _, stmt := range stmts {
		s.statement(stmt)
	}
}

func (s *scope) statement(stmt ast.Stmt) {
	switch stmt := stmt.(type) {
	case *ast.LocalAssignStmt:
		s.expressions(stmt.Exprs...)
		s.assign(s.declare(stmt.Names...), stmt.Exprs)
	case *ast.AssignStmt:
		s.assignment(stmt.Lhs, stmt.Rhs)
	case *ast.FuncDefStmt:
		s.assignment([]ast.Expr{stmt.Name.Func}, []ast.Expr{stmt.Func})
	case *ast.FuncCallStmt:
		s.expressions(stmt.Expr)
	case *ast.ReturnStmt:
		s.expressions(stmt.Exprs...)
		s.function.returns = append(s.function.returns, stmt.Exprs)
	case *ast.DoBlockStmt:
		s.inner().block(stmt.Stmts)
	case *ast.IfStmt:
		s.expressions(stmt.Condition)
		s.addCondition(stmt.Condition)
		s.inner().block(stmt.Then)
		s.inner().block(stmt.Else)
	case *ast.WhileStmt:
		s.expressions(stmt.Condition)
		s.addCondition(stmt.Condition)
		s.inner().block(stmt.Stmts)
	case *ast.RepeatStmt:
		body := s.inner()
		body.block(stmt.Stmts)
		body.expressions(stmt.Condition)
		s.addCondition(stmt.Condition)
	case *ast.NumberForStmt:
		s.expressions(stmt.Init, stmt.Limit, stmt.Step)
		body := s.inner()
		body.declare(stmt.Name)[0].receive(value{})
		body.block(stmt.Stmts)
	case *ast.GenericForStmt:
		s.expressions(stmt.Exprs...)
		body := s.inner()
		for i, v := range body.declare(stmt.Names...) {
			v.sources = append(v.sources, func() value { return s.loopValue(stmt.Exprs[0], i) })
		}
		body.block(stmt.Stmts)
	}
}

func (s *scope) assignment(targets, values []ast.Expr) {
	s.expressions(values...)
	variables := make([]*variable, len(targets))
	for i, target := range targets {
		if field, isField := target.(*ast.AttrGetExpr); isField {
			s.access(access{object: field.Object, key: field.Key, line: field.Line(), isWrite: true})
			continue
		}
		s.expressions(target)
		variables[i] = s.variables[target]
	}
	s.assign(variables, values)
}

// assign records that variables get the values in order. It skips a variable that is nil.
func (f *file) assign(variables []*variable, values []ast.Expr) {
	for i, v := range variables {
		switch {
		case v == nil || len(values) == 0:
		case i < len(values):
			v.definition = values[i]
			v.sources = append(v.sources, func() value { return f.valueOf(values[i]) })
		default:
			v.receive(value{}) // It may be a further result of a call.
		}
	}
}

func (s *scope) access(a access) {
	s.expressions(a.object, a.key)
	s.accesses = append(s.accesses, a)
}

// addCondition records a condition, or the operands of one that is made with "and" or "or".
func (f *file) addCondition(e ast.Expr) {
	if logical, isLogical := e.(*ast.LogicalOpExpr); isLogical {
		f.addCondition(logical.Lhs)
		f.addCondition(logical.Rhs)
	} else {
		f.conditions = append(f.conditions, e)
	}
}

// expressions skips those that are nil.
func (s *scope) expressions(all ...ast.Expr) {
	for _, e := range all {
		switch e := e.(type) {
		case *ast.IdentExpr:
			s.variables[e] = s.lookUp(e.Value)
		case *ast.AttrGetExpr:
			s.access(access{object: e.Object, key: e.Key, line: e.Line()})
		case *ast.FuncCallExpr:
			s.call(e)
		case *ast.FunctionExpr:
			s.define(e)
		case *ast.TableExpr:
			for _, field := range e.Fields {
				s.expressions(field.Key, field.Value)
			}
		case *ast.LogicalOpExpr:
			s.expressions(e.Lhs, e.Rhs)
			// The left side of "or" is no condition by itself, because it is also the result if it is true.
			if e.Operator == "and" {
				s.addCondition(e.Lhs)
			}
		case *ast.RelationalOpExpr:
			s.expressions(e.Lhs, e.Rhs)
		case *ast.StringConcatOpExpr:
			s.expressions(e.Lhs, e.Rhs)
		case *ast.ArithmeticOpExpr:
			s.expressions(e.Lhs, e.Rhs)
		case *ast.UnaryMinusOpExpr:
			s.expressions(e.Expr)
		case *ast.UnaryNotOpExpr:
			s.expressions(e.Expr)
			s.addCondition(e.Expr)
		case *ast.UnaryLenOpExpr:
			s.expressions(e.Expr)
		}
	}
}

func (s *scope) call(e *ast.FuncCallExpr) {
	if e.Receiver != nil {
		s.access(access{object: e.Receiver, key: &ast.StringExpr{Value: e.Method}, line: e.Line()})
	}
	s.expressions(e.Func)
	s.expressions(e.Args...)
	s.calls = append(s.calls, e)
}

func (s *scope) define(e *ast.FunctionExpr) {
	body := s.inner()
	body.function = &function{outer: s.function}
	body.function.parameters = body.declare(e.ParList.Names...)
	s.functions[e] = body.function
	body.block(e.Stmts)
}
