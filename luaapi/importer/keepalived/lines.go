package keepalived

import (
	"fmt"
	"strings"

	"luavs/luaapi/importer/emit"
)

// maxLines bounds the lines of all files together, with those that variables and sequences add. It allows
// ten lines for each of the 100,000 servers that the daemon accepts by default.
const maxLines = 1_000_000

// maxWork bounds the bytes of all lines that are read, with those that variables and sequences add.
const maxWork = emit.MaxImportedFile

// maxDepth bounds how deep includes and variables may stand in each other.
const maxDepth = 32

// A piece is a line, or a part of one that begins or ends at a brace. A brace is a piece of its own.
type piece struct {
	at      emit.Position
	text    string
	comment string // behind the text; alone on a line if text is empty
	note    string // what to tell at this place
	level   emit.Level
}

// A lineReader reads files as keepalived does.
type lineReader struct {
	id        string
	root      string
	dirs      []string // directories from which files may be included
	variables variables
	pieces    []piece
	most      int // of lines, and of braces
	lines     int
	braces    int
	notFor    int // lines for other machines
	depth     int
	work      int // bytes
}

// file reads the text of a file.
func (r *lineReader) file(path, text string) error {
	at := emit.Position{File: path}
	name := "" // of a variable that goes on
	for line := range strings.Lines(text) {
		at.Line++
		line = strings.TrimRight(line, "\r\n")
		code, comment := splitComment(line)
		if name != "" {
			name = r.variables.extend(name, code)
			if name != "" || code != "" {
				continue
			}
		}
		if code == "" {
			if err := r.add(piece{at: at, comment: comment}); err != nil {
				return err
			}
			continue
		}
		var err error
		name, err = r.line(at, code, comment)
		if err != nil {
			return err
		}
	}
	return nil
}

// line reads a line without its comment. If the line begins a variable of several lines, it returns
// the name.
func (r *lineReader) line(at emit.Position, code, comment string) (open string, err error) {
	r.depth++
	if r.depth > maxDepth {
		return "", fmt.Errorf("%s: more than %d levels of nested includes or variables", at, maxDepth)
	}
	defer func() { r.depth-- }()
	r.work += len(code)
	if r.work > maxWork {
		return "", fmt.Errorf("%s: the configuration has more than %d bytes once includes, variables and sequences are expanded", at, maxWork)
	}
	for strings.HasPrefix(code, "@") {
		var ours bool
		code, ours = forMachine(code, r.id)
		if !ours {
			r.notFor++
			return "", nil
		}
	}
	if name, value, ok := definition(code); ok {
		return r.variables.define(name, value), r.add(piece{at: at, comment: comment})
	}
	if strings.HasPrefix(code, "~SEQ") || strings.HasPrefix(code, "~LST") {
		return "", r.repeat(at, code)
	}
	if expanded, more, changed := r.variables.expand(code, at); changed {
		rest, inner := splitComment(expanded)
		if _, err := r.line(at, rest, strings.TrimSpace(inner+" "+comment)); err != nil {
			return "", err
		}
		for _, line := range more {
			if _, err := r.line(at, line, ""); err != nil {
				return "", err
			}
		}
		return "", nil
	}
	if pattern, ok := included(code); ok {
		return "", r.include(at, pattern, comment)
	}
	return "", r.split(at, code, comment)
}

// forMachine returns what stands behind the condition that a line begins with, @NAME or @^NAME, and
// whether it holds on a machine.
func forMachine(code, id string) (rest string, ours bool) {
	name, rest, found := strings.Cut(strings.ReplaceAll(code[1:], "\t", " "), " ")
	name, not := strings.CutPrefix(name, "^")
	return strings.TrimSpace(rest), found && (name == id) != not
}

// split adds a line, with each brace apart.
func (r *lineReader) split(at emit.Position, code, comment string) error {
	var parts []string
	quoted, from := false, 0
	for i, c := range []byte(code) {
		isBrace := c == '{' || c == '}'
		switch {
		case c == '"':
			quoted = !quoted
		case !quoted && isBrace:
			parts = append(parts, code[from:i], code[i:i+1])
			from = i + 1
		}
	}
	r.braces += len(parts) / 2
	if r.braces > r.most {
		return r.tooMany(at, "braces")
	}
	return r.add(piecesOf(at, append(parts, code[from:]), comment)...)
}

// piecesOf returns the pieces for the parts of a line. The last one gets the comment.
func piecesOf(at emit.Position, parts []string, comment string) (all []piece) {
	for _, part := range parts {
		part = strings.TrimSpace(part)
		remark, isRemark := strings.CutPrefix(part, slashes)
		switch {
		case isRemark:
			comment = strings.TrimSpace(remark + " " + comment)
		case part != "":
			all = append(all, piece{at: at, text: part})
		}
	}
	if len(all) == 0 {
		return []piece{{at: at, comment: comment}}
	}
	all[len(all)-1].comment = comment
	return all
}

// add adds the pieces of one line.
func (r *lineReader) add(line ...piece) error {
	r.lines++
	if r.lines > r.most {
		return r.tooMany(line[0].at, "lines")
	}
	r.pieces = append(r.pieces, line...)
	return nil
}

func (r *lineReader) tooMany(at emit.Position, what string) error {
	return fmt.Errorf("%s: the configuration has more than %d %s once includes, variables and sequences are expanded; import it in parts", at, r.most, what)
}

// splitComment splits a line at the # or ! that begins its comment.
func splitComment(line string) (code, comment string) {
	var b strings.Builder
	quoted := false
	for i := 0; i < len(line); i++ {
		c := line[i]
		switch {
		case c == '\\' && i+1 < len(line):
			i++
			if quoted || !isCommentSign(line[i]) {
				b.WriteByte(c)
			}
			c = line[i]
		case c == '"':
			quoted = !quoted
		case !quoted && isCommentSign(c):
			return strings.TrimSpace(b.String()), strings.TrimSpace(line[i+1:])
		}
		b.WriteByte(c)
	}
	return strings.TrimSpace(b.String()), ""
}

func isCommentSign(c byte) bool { return c == '#' || c == '!' }

// words splits a line into words; what stands in double quotes is one.
func words(line string) (all []string) {
	for line = strings.TrimLeft(line, " \t"); line != ""; line = strings.TrimLeft(line, " \t") {
		end := 0
		if line[0] == '"' {
			end = strings.IndexByte(line[1:], '"')
			if end < 0 {
				return all // keepalived drops it
			}
			all, line = append(all, line[1:end+1]), line[end+2:]
			continue
		}
		end = strings.IndexAny(line, " \t\"")
		if end < 0 {
			end = len(line)
		}
		all, line = append(all, line[:end]), line[end:]
	}
	return all
}
