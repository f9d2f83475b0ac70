package ipvsadm

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"luavs/luaapi/importer/emit"
)

// maxScriptBytes limits what is parsed in one piece, and so the memory of the parser.
const maxScriptBytes = 256 << 10

// A shallowReader fails when its caller has recursed too deeply. The parser's own limit is far higher, so a long run
// of opening brackets would need a large stack.
type shallowReader struct{ io.Reader }

func (r shallowReader) Read(p []byte) (int, error) {
	const maxFrames = 1000
	var beyond [1]uintptr
	found := runtime.Callers(maxFrames, beyond[:])
	if found > 0 {
		return 0, errors.New("the script is nested too deeply")
	}
	return r.Reader.Read(p)
}

// A source is a text that is parsed in one piece, with the position of its first line.
type source struct {
	text  string
	start emit.Position
}

func (src source) position(n syntax.Node) emit.Position {
	return emit.Position{File: src.start.File, Line: src.start.Line + int(n.Pos().Line()) - 1}
}

// code returns the text of a node on one line.
func (src source) code(n syntax.Node) string {
	end := min(int(n.End().Offset()), len(src.text))
	start := min(int(n.Pos().Offset()), end)
	joined := strings.ReplaceAll(src.text[start:end], "\\\n", "")
	return strings.Join(strings.Fields(joined), " ")
}

// checkHereDocuments returns an error if a here-document lacks its closing word. The parser accepts that, but the file
// may be cut off, or the here-document may have swallowed the rules that follow it.
func (src source) checkHereDocuments(tree *syntax.File) error {
	for node := range syntax.Preorder(tree) {
		r, isRedirect := node.(*syntax.Redirect)
		if !isRedirect {
			continue
		}
		isHereDocument := r.Op == syntax.Hdoc || r.Op == syntax.DashHdoc
		if isHereDocument && !r.ClosePos.IsValid() {
			return fmt.Errorf("%v: unclosed here-document %#q", src.position(r), src.code(r.Word))
		}
	}
	return nil
}

// controlFlow matches a line that may decide whether other lines run.
var controlFlow = regexp.MustCompile(`^\s*(if|case|for|while|until|function)\s|<<|(\(\)|[({|&])\s*$`)

// readFile reads a script. Anything else is read line by line: a terminal session with the output of its commands, or
// a very long list of rules.
func (s *script) readFile(file emit.File) error {
	if strings.HasSuffix(strings.TrimSpace(file.Text), `\`) {
		return errors.New(`the last line ends with \: the file seems to be cut off`)
	}
	s.flow = flow{}
	scriptErr := s.read(source{file.Text, emit.Position{File: file.Path, Line: 1}})
	if scriptErr == nil {
		return nil
	}

	var continued []string
	for at, line := range emit.Lines(file) {
		continued = append(continued, line)
		if strings.HasSuffix(line, `\`) {
			continue
		}
		at.Line -= len(continued) - 1
		text := strings.Join(continued, "\n")
		continued = nil

		err := s.read(source{text, at})
		switch {
		case err == nil:
		case controlFlow.MatchString(text) || looksLikeRule(text):
			s.table.remarks.Note(at, emit.Impossible, "%s: %v (%v)", text, errNeedsShell, scriptErr)
		default:
			s.table.remarks.Note(at, emit.Changed, "%s: %v", text, errNoRule)
		}
	}
	return nil
}

// read follows the statements of a source. It does nothing if that cannot be parsed.
func (s *script) read(src source) error {
	if len(src.text) > maxScriptBytes {
		return errors.New("the script is too long")
	}
	tree, err := s.parser.Parse(shallowReader{strings.NewReader(src.text)}, src.start.File)
	if err != nil {
		return err
	}
	if err := src.checkHereDocuments(tree); err != nil {
		return err
	}
	s.source = src
	s.functions = map[string]*syntax.Stmt{}
	s.commented = map[syntax.Pos]bool{}
	s.follow(tree.Stmts...)
	s.followUncalledStart()

	// The policy also gets the comments of the parts that did not run.
	syntax.Walk(tree, func(n syntax.Node) bool {
		if comment, ok := n.(*syntax.Comment); ok {
			s.comment(*comment)
		}
		return true
	})
	return nil
}

// followUncalledStart follows the function start of a script that has run no rule. OpenRC calls that function itself.
func (s *script) followUncalledStart() {
	start := s.functions["start"]
	if start == nil || !s.table.isUntouched() || slices.ContainsFunc(s.table.remarks, needsDecision) {
		return
	}
	s.table.remarks.Note(s.position(start), emit.Changed, "the script adds no rule by itself, so the policy has those of its function start")
	s.flow = flow{}
	s.follow(start)
}

// comment passes a comment on to the policy, once.
func (s *script) comment(c syntax.Comment) {
	namesInterpreter := strings.HasPrefix(c.Text, "!")
	if !namesInterpreter && !s.commented[c.Hash] {
		s.commented[c.Hash] = true
		s.table.remarks.Comment(c.Text)
	}
}
