package ipvsadm

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"luavs/luaapi/importer/emit"
)

var (
	errNoRule     = errors.New("not a rule of ipvsadm; if the director needs it, keep it in a script")
	errNeedsShell = errors.New("only a shell can tell what this does; run the script, and import what ipvsadm -Sn prints")
)

const (
	program = "ipvsadm"

	// maxCalls ends the recursion of functions.
	maxCalls = 200
)

var (
	// These find the options of a rule in any text.
	addsEntry     = regexp.MustCompile(`(^|\W)(-[Aa]\s*-?[tuf]\s|--add-serv\w+\s+-)`).MatchString
	looksLikeRule = regexp.MustCompile(`(^|\W)-[AaEeDd]\s*-?[tuf]\s+[\d\[\x00]|ipvsadm(-restore|\s+-([AaEeDdCR]|-add|-edit|-delete|-clear|-restore))`).MatchString

	runsWithoutSignal = regexp.MustCompile(`(?i)\s(0|exit|err|debug|return)(\s|$)`).MatchString

	// The libraries of init scripts set no variable that a rule would use, and files of settings have no rules.
	isSystemLibrary = regexp.MustCompile(`(init\.d/functions|/lsb/init-functions|^/etc/(rc\.status|profile|sysconfig/network))$`).MatchString
	isSettingsFile  = regexp.MustCompile(`^/etc/(default|sysconfig)/|\.(conf|cfg|env)$`).MatchString
)

// command follows a simple command.
func (s *script) command(stmt *syntax.Stmt, call *syntax.CallExpr) outcome {
	words := s.variables.fields(call.Args)
	if len(words) == 0 {
		for _, a := range call.Assigns {
			s.variables.assign(a)
		}
		return undecided
	}
	words = withoutSudo(words)
	name, args := words[0], words[1:]
	switch {
	case s.functions[compared(name)] != nil:
		s.call(call, s.functions[compared(name)], args)
	case isRestore(words):
		s.restore(stmt, hereDocument(stmt))
	case path.Base(name) == program:
		return s.rule(s.position(call), s.code(call), args)
	case strings.HasPrefix(name, "-"):
		// A line that ipvsadm -S has printed has only the arguments.
		return s.rule(s.position(call), s.code(call), words)
	default:
		return s.builtin(stmt, name, args)
	}
	return undecided
}

// withoutSudo removes sudo before ipvsadm. An unknown word in that place is taken for $SUDO.
func withoutSudo(words []string) []string {
	if len(words) <= 1 || !strings.HasPrefix(path.Base(words[1]), program) {
		return words
	}
	if words[0] == "sudo" || words[0] == unknown {
		return words[1:]
	}
	return words
}

// rule applies the arguments of ipvsadm to the table, or notes why it cannot.
func (s *script) rule(at emit.Position, code string, args []string) outcome {
	words := separate(args)
	isIgnored := s.table.ignore(at, code, words)
	if isIgnored {
		return s.table.lookUp(words)
	}
	isFirst := s.table.isUntouched()
	if isFirst {
		s.rulesGuard = s.guard
	}

	var err error
	switch {
	case s.isOpaque || slices.ContainsFunc(words, isUnknown):
		err = errNeedsShell
	case s.guard != s.rulesGuard:
		err = fmt.Errorf("because of %v, %w", cmp.Or(s.guard, s.rulesGuard), errNeedsShell)
	default:
		if isFirst && s.guard != nil {
			s.table.remarks.Note(*s.guard, emit.Changed, "this condition decides whether the script adds its rules; the policy always has them")
		}
		err = s.table.apply(at, words)
	}
	if err != nil {
		s.table.remarks.Note(at, emit.Impossible, "%s: %v", code, err)
		s.table.addBareService(at, words)
	}
	return succeeds
}

// isRestore reports whether a command reads rules from its input.
func isRestore(words []string) bool {
	if len(words) == 0 {
		return false
	}
	if path.Base(words[0]) == program {
		return slices.Contains(words, "-R") || slices.Contains(words, "--restore")
	}
	return path.Base(words[0]) == program+"-restore"
}

// arguments returns the words of a simple command, or nil for any other statement.
func arguments(stmt *syntax.Stmt) []*syntax.Word {
	if call, isSimple := stmt.Cmd.(*syntax.CallExpr); isSimple {
		return call.Args
	}
	return nil
}

// output returns what "echo TEXT" or "cat <<END" prints, or nil for any other statement.
func output(stmt *syntax.Stmt) *syntax.Word {
	switch words := arguments(stmt); {
	case len(words) == 2 && words[0].Lit() == "echo" && len(stmt.Redirs) == 0:
		return words[1]
	case len(words) == 1 && words[0].Lit() == "cat" && len(stmt.Redirs) == 1:
		return hereDocument(stmt)
	}
	return nil
}

// restore applies the rules that ipvsadm -R reads. The document is nil if they are unknown.
func (s *script) restore(stmt *syntax.Stmt, document *syntax.Word) {
	if document == nil {
		s.refuse(stmt)
		return
	}
	at := s.position(document)
	for line := range strings.Lines(s.variables.expand(document.Parts)) {
		rule, _, _ := strings.Cut(strings.TrimSpace(line), "#")
		s.rule(at, strings.ReplaceAll(rule, unknown, "..."), []string{strings.TrimPrefix(rule, program)})
		at.Line++
	}
}

func hereDocument(stmt *syntax.Stmt) *syntax.Word {
	for _, r := range stmt.Redirs {
		if r.Hdoc != nil {
			return r.Hdoc
		}
	}
	return nil
}

// builtin follows a command that may change the variables or the path of the script.
func (s *script) builtin(stmt *syntax.Stmt, name string, args []string) outcome {
	rest := strings.Join(args, " ")
	switch name {
	case ":", "true", "false":
		return outcomeOf(name != "false")
	case "[", "test":
		return compare(slices.DeleteFunc(args, func(arg string) bool { return arg == "]" })...)
	case "return", "exit":
		s.leave(name, rest)
	case "read", "unset", "getopts", "mapfile", "readarray":
		s.variables.forgetNamedIn(rest)
	case "shift", "set":
		setsOptions := strings.IndexAny(rest, "-+") == 0 && !slices.Contains(args, "--")
		if !setsOptions {
			s.variables.set("1", unknown)
		}
	case ".", "source":
		s.include(stmt, rest)
	case "trap":
		if runsWithoutSignal(rest) {
			s.foreign(stmt, name, rest)
		}
	case "eval", "alias":
		s.refuse(stmt)
	default:
		s.foreign(stmt, name, rest)
	}
	return undecided
}

func (s *script) leave(command, status string) {
	code, _ := strconv.Atoi(status)
	switch {
	case command == "return":
		s.left = returned
	case code != 0:
		s.left = aborted
	default:
		s.left = exited
	}
}

func (s *script) include(stmt *syntax.Stmt, file string) {
	switch {
	case isSystemLibrary(file):
	case isSettingsFile(file):
		s.variables.forgetAll()
	default:
		s.refuse(stmt)
	}
}

// foreign notes any other command. It refuses one that may run a rule, as xargs, sh -c or $COMMAND may.
func (s *script) foreign(stmt *syntax.Stmt, name, args string) {
	input := args
	if document := hereDocument(stmt); document != nil {
		input += " " + s.variables.expand(document.Parts)
	}
	isMessage := name == "echo" && !addsEntry(input)
	suitsProgram := args == "" || args == "-C" || addsEntry(args)
	mayBeProgram := isUnknown(name) && suitsProgram
	isReplacement := name == "exec" && args != ""
	switch {
	case mayBeProgram, looksLikeRule(input) && !isMessage:
		s.refuse(stmt.Cmd)
		return
	case isReplacement:
		s.left = exited
	case name == "printf" && strings.HasPrefix(args, "-v"):
		s.variables.forgetNamedIn(args)
	}
	s.table.remarks.Note(s.position(stmt), emit.Changed, "%s: %v", s.code(stmt), errNoRule)
}

func (s *script) refuse(n syntax.Node) {
	s.table.remarks.Note(s.position(n), emit.Impossible, "%s: %v", s.code(n), errNeedsShell)
}

// declare follows export, local and the like. Their options can change a value.
func (s *script) declare(clause *syntax.DeclClause) {
	isLocal := clause.Variant.Value != "export" && clause.Variant.Value != "readonly"
	for _, a := range clause.Args {
		if a.Name == nil {
			s.variables.forgetNamedIn(s.code(clause))
			return
		}
		s.variables.assign(a)
		if isLocal {
			s.locals = append(s.locals, a.Name.Value)
		}
		if isLocal && a.Naked {
			s.variables.set(a.Name.Value, unknown)
		}
	}
}

func (s *script) define(f *syntax.FuncDecl) {
	if f.Name == nil || s.functions[f.Name.Value] != nil {
		s.refuse(f)
		return
	}
	s.functions[f.Name.Value] = f.Body
}

// call follows the body of a function, which knows its argument only if it has just one.
func (s *script) call(call *syntax.CallExpr, body *syntax.Stmt, args []string) {
	s.calls++
	if s.calls > maxCalls || len(call.Assigns) > 0 {
		s.refuse(call)
		return
	}
	outer, outerLocals, outerArgument := s.flow, s.locals, s.variables.values["1"]
	assignments := len(s.variables.assigned)
	s.locals = nil
	s.mayHaveLeft = noJump
	s.variables.values["1"] = unknown
	if len(args) == 1 && len(args[0]) <= maxValueBytes {
		s.variables.values["1"] = args[0]
	}

	s.follow(body)

	for _, name := range s.locals {
		s.variables.set(name, unknown)
	}
	s.locals = outerLocals
	s.endCall(outer, assignments)
	s.variables.values["1"] = outerArgument
}

// endCall continues after a function, given the flow and the number of assignments before it.
func (s *script) endCall(outer flow, assignments int) {
	if s.mayHaveLeft != noJump {
		// The end of the function may not have been reached, so neither its assignments nor its exit are certain.
		s.variables.forgetSince(assignments)
		if s.left == exited {
			s.mayHaveLeft = exited
		}
		s.left = noJump
	}
	if s.left == returned {
		s.left = noJump
	}
	if s.mayHaveLeft != exited {
		s.guard, s.mayHaveLeft = outer.guard, outer.mayHaveLeft
	}
}
