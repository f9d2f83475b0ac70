package ipvsadm

import (
	"path"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"luavs/luaapi/importer/emit"
)

// A script is imported only if all of its rules run together. A condition that the importer cannot decide may therefore
// enclose all rules, as the test of a lock file does, but not some of them.

// A script follows the statements of shell scripts, and passes their rules to a converter.
type script struct {
	source
	flow
	table     *converter
	parser    *syntax.Parser
	variables variables
	functions map[string]*syntax.Stmt
	commented map[syntax.Pos]bool

	// calls counts the calls of functions, and locals has the local variables of the current one.
	calls  int
	locals []string

	// rulesGuard is the guard of the first rule.
	rulesGuard *emit.Position
}

// A flow says whether the current statement runs.
type flow struct {
	// guard is the last undecided condition that it depends on, or nil. Each branch has a pointer of its own.
	guard *emit.Position

	// isOpaque is true in a loop, and in any other construct that the importer does not understand.
	isOpaque bool

	// left is the jump that has certainly skipped it, and mayHaveLeft is the farthest that may have.
	left, mayHaveLeft jump
}

// A jump skips the rest of a function or of the script.
type jump int

const (
	noJump jump = iota
	returned
	exited
	// aborted is an exit with an error. The table of such a run is of no interest.
	aborted
)

// An outcome is the exit status of a command.
type outcome int

const (
	undecided outcome = iota
	succeeds
	fails
)

func outcomeOf(isSuccess bool) outcome {
	if isSuccess {
		return succeeds
	}
	return fails
}

func newScript(table *converter) *script {
	s := &script{table: table, parser: syntax.NewParser(syntax.KeepComments(true))}
	s.variables = variables{values: map[string]string{"1": action}, substitute: s.substitute}
	return s
}

// follow follows statements, and returns the outcome of the last.
func (s *script) follow(all ...*syntax.Stmt) (last outcome) {
	for _, stmt := range all {
		if s.left != noJump {
			return undecided
		}
		for _, c := range stmt.Comments {
			s.comment(c)
		}
		last = s.statement(stmt)
		switch {
		case s.isOpaque:
			last = undecided
		case stmt.Negated && last != undecided:
			last = outcomeOf(last == fails)
		}
		s.variables.setStatus(last)
	}
	return last
}

func (s *script) statement(stmt *syntax.Stmt) outcome {
	if stmt.Background {
		s.subshell(&syntax.Stmt{Position: stmt.Position, Cmd: stmt.Cmd, Redirs: stmt.Redirs})
		return undecided
	}
	switch cmd := stmt.Cmd.(type) {
	case nil:
	case *syntax.CallExpr:
		s.opaque(cmd)
		return s.command(stmt, cmd)
	case *syntax.DeclClause:
		s.opaque(cmd)
		s.declare(cmd)
	case *syntax.FuncDecl:
		s.define(cmd)
	case *syntax.Block:
		return s.follow(cmd.Stmts...)
	case *syntax.Subshell:
		s.subshell(cmd.Stmts...)
	case *syntax.BinaryCmd:
		return s.binary(cmd)
	case *syntax.IfClause:
		s.conditional(cmd)
	case *syntax.CaseClause:
		s.selection(cmd)
	case *syntax.TestClause:
		s.opaque(cmd)
		return s.bashTest(cmd)
	default:
		s.opaque(cmd)
	}
	return undecided
}

// perhaps follows statements that depend on an undecided condition.
func (s *script) perhaps(condition syntax.Node, all ...*syntax.Stmt) {
	if s.left != noJump {
		return
	}
	outer, assignments := s.flow, len(s.variables.assigned)
	s.flow = flow{guard: new(s.position(condition)), isOpaque: outer.isOpaque}
	s.variables.setStatus(undecided)
	s.follow(all...)
	s.variables.forgetSince(assignments)

	possible := s.mayHaveLeft
	if s.left != aborted {
		possible = max(possible, s.left)
	}
	s.flow = outer
	if possible != noJump {
		s.guard = new(s.position(condition))
		s.mayHaveLeft = max(s.mayHaveLeft, possible)
	}
}

// opaque refuses the rules that are nested in a construct, and forgets the variables that it may set.
func (s *script) opaque(construct syntax.Node) {
	wasOpaque := s.isOpaque
	s.isOpaque = true
	syntax.Walk(construct, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.Stmt:
			s.perhaps(construct, n)
			return false
		case *syntax.ArithmCmd, *syntax.ArithmExp, *syntax.LetClause, *syntax.CStyleLoop:
			s.variables.forgetNamedIn(s.code(n))
			return false
		case *syntax.WordIter:
			s.variables.set(n.Name.Value, unknown)
		case *syntax.ParamExp:
			if n.Param != nil && n.Exp != nil && n.Exp.Op == syntax.AssignUnsetOrNull {
				s.variables.set(n.Param.Value, unknown)
			}
		}
		return true
	})
	s.isOpaque = wasOpaque
}

// subshell follows statements whose jumps and assignments end with them.
func (s *script) subshell(all ...*syntax.Stmt) {
	outer, assignments := s.flow, len(s.variables.assigned)
	s.follow(all...)
	s.variables.forgetSince(assignments)
	s.flow = outer
}

func (s *script) binary(cmd *syntax.BinaryCmd) outcome {
	isPipe := cmd.Op == syntax.Pipe || cmd.Op == syntax.PipeAll
	if isPipe && isRestore(s.variables.fields(arguments(cmd.Y))) {
		s.restore(cmd.Y, output(cmd.X))
		return undecided
	}
	if isPipe {
		s.subshell(cmd.X)
		s.subshell(cmd.Y)
		result, _ := s.search(cmd)
		return result
	}
	first := s.follow(cmd.X)
	switch first {
	case undecided:
		s.perhaps(cmd, cmd.Y)
	case outcomeOf(cmd.Op == syntax.AndStmt):
		return s.follow(cmd.Y)
	}
	return first
}

func (s *script) conditional(clause *syntax.IfClause) {
	// An else is a clause without a condition.
	condition := succeeds
	if len(clause.Cond) > 0 {
		condition = s.follow(clause.Cond...)
	}
	otherwise := &syntax.Stmt{}
	if clause.Else != nil {
		otherwise.Cmd = clause.Else
	}
	switch condition {
	case succeeds:
		s.follow(clause.Then...)
	case fails:
		s.follow(otherwise)
	default:
		s.perhaps(clause, clause.Then...)
		s.perhaps(clause, otherwise)
	}
}

func (s *script) selection(clause *syntax.CaseClause) {
	subject := s.variables.expand(clause.Word.Parts)
	chosen := s.choose(clause, compared(subject))
	adding := slices.DeleteFunc(slices.Clone(clause.Items), func(item *syntax.CaseItem) bool { return !addsEntry(s.code(item)) })
	lacksOwnBranch := chosen == nil || chosen.Patterns[0].Lit() == "*"
	lacksStart := subject == action && lacksOwnBranch
	fallsThrough := slices.ContainsFunc(clause.Items, func(item *syntax.CaseItem) bool { return item.Op != syntax.Break })

	possible := clause.Items
	switch {
	case s.isOpaque, fallsThrough:
	case lacksStart && len(adding) > 0:
		// The script may call its action something else, such as "up".
		possible = adding
		if chosen != nil && !slices.Contains(adding, chosen) {
			possible = append(adding, chosen)
		}
	case chosen != nil:
		s.follow(chosen.Stmts...)
		return
	}
	for _, item := range possible {
		s.perhaps(item, item.Stmts...)
	}
}

// choose returns the branch that certainly matches a subject, or nil.
func (s *script) choose(clause *syntax.CaseClause, subject string) *syntax.CaseItem {
	for _, item := range clause.Items {
		for _, word := range item.Patterns {
			pattern := s.variables.expand(word.Parts)
			// Package path gives the slash, negations and named classes another meaning than the shell.
			if strings.ContainsAny(subject+pattern, unknown+"/!:") {
				return nil
			}
			if isMatch, _ := path.Match(pattern, subject); isMatch {
				return item
			}
		}
	}
	return nil
}

// bashTest returns the outcome of [[ A = B ]].
func (s *script) bashTest(clause *syntax.TestClause) outcome {
	test, isBinary := clause.X.(*syntax.BinaryTest)
	if !isBinary {
		return undecided
	}
	a, isWordA := test.X.(*syntax.Word)
	b, isWordB := test.Y.(*syntax.Word)
	if !isWordA || !isWordB {
		return undecided
	}
	return compare(s.variables.expand(a.Parts), test.Op.String(), s.variables.expand(b.Parts))
}

// compare returns the outcome of a test, if that compares two known strings or examines an empty one.
func compare(words ...string) outcome {
	switch {
	case slices.Equal(words, []string{"-z", ""}):
		return succeeds
	case slices.Equal(words, []string{"-n", ""}):
		return fails
	}
	const operandsAndOperator = 3
	if len(words) != operandsAndOperator {
		return undecided
	}
	a, operator, b := compared(words[0]), words[1], compared(words[2])
	switch {
	case strings.ContainsAny(a+b, unknown+"*?["):
		return undecided
	case operator == "=", operator == "==":
		return outcomeOf(a == b)
	case operator == "!=":
		return outcomeOf(a != b)
	case operator == "-eq" && a == b:
		return succeeds
	case operator == "-ne" && a == b:
		return fails
	}
	return undecided
}
