package keepalived

import (
	"fmt"
	"strings"

	"luavs/luaapi/importer/draft"
)

// maxLines bounds the lines of all files together, with those that variables and sequences add.
const maxLines = 100_000

// maxWork bounds the bytes of all lines that are read, with those that variables and sequences add.
const maxWork = 16 << 20

// maxDepth bounds how deep includes and variables may stand in each other.
const maxDepth = 32

// A piece is a line, or a part of one that begins or ends at a brace. A brace is a piece of its own.
type piece struct {
	at      draft.Position
	text    string
	comment string // behind the text; alone on a line if text is empty
	note    string // what to tell at this place
	level   draft.Level
}

// A lineReader reads files as keepalived does.
type lineReader struct {
	id        string
	root      string
	dirs      []string // directories from which files may be included
	variables variables
	pieces    []piece
	most      int // pieces
	notFor    int // lines for other machines
	depth     int
	work      int // bytes
}

// file reads the text of a file.
func (r *lineReader) file(path, text string) error {
	at := draft.Position{File: path}
	name := "" // of a variable that goes on
	for line := range strings.Lines(text) {
		at.Line++
		line = strings.TrimRight(line, "\r\n")
		code, comment := splitComment(line)
		if name != "" {
			if name = r.variables.extend(name, code); name != "" || code != "" {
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
		if name, err = r.line(at, code, comment); err != nil {
			return err
		}
	}
	return nil
}

// line reads a line without its comment. If the line begins a variable of several lines, it returns
// the name.
func (r *lineReader) line(at draft.Position, code, comment string) (open string, err error) {
	if r.depth++; r.depth > maxDepth {
		return "", fmt.Errorf("%s: more than %d includes or variables in each other", at, maxDepth)
	}
	defer func() { r.depth-- }()
	if r.work += len(code); r.work > maxWork {
		return "", fmt.Errorf("%s: variables and sequences make more than %d bytes", at, maxWork)
	}
	for strings.HasPrefix(code, "@") {
		var ours bool
		if code, ours = forMachine(code, r.id); !ours {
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
func (r *lineReader) split(at draft.Position, code, comment string) error {
	var parts []string
	quoted, from := false, 0
	for i, c := range []byte(code) {
		switch {
		case c == '"':
			quoted = !quoted
		case !quoted && (c == '{' || c == '}'):
			parts = append(parts, code[from:i], code[i:i+1])
			from = i + 1
		}
	}
	parts = append(parts, code[from:])
	for _, part := range parts {
		if part = strings.TrimSpace(part); part == "" {
			continue
		}
		if err := r.add(piece{at: at, text: part}); err != nil {
			return err
		}
	}
	if len(r.pieces) > 0 {
		r.pieces[len(r.pieces)-1].comment = comment
	}
	return nil
}

func (r *lineReader) add(p piece) error {
	if len(r.pieces) == r.most {
		return fmt.Errorf("%s: more than %d lines", p.at, r.most)
	}
	r.pieces = append(r.pieces, p)
	return nil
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
			if quoted || line[i] != '#' && line[i] != '!' {
				b.WriteByte(c)
			}
			c = line[i]
		case c == '"':
			quoted = !quoted
		case !quoted && (c == '#' || c == '!'):
			return strings.TrimSpace(b.String()), strings.TrimSpace(line[i+1:])
		}
		b.WriteByte(c)
	}
	return strings.TrimSpace(b.String()), ""
}

// words splits a line into words; what stands in double quotes is one.
func words(line string) (all []string) {
	for line = strings.TrimLeft(line, " \t"); line != ""; line = strings.TrimLeft(line, " \t") {
		end := 0
		if line[0] == '"' {
			if end = strings.IndexByte(line[1:], '"'); end < 0 {
				return all // keepalived drops it
			}
			all, line = append(all, line[1:end+1]), line[end+2:]
			continue
		}
		if end = strings.IndexAny(line, " \t\""); end < 0 {
			end = len(line)
		}
		all, line = append(all, line[:end]), line[end:]
	}
	return all
}
