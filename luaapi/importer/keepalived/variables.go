package keepalived

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"luavs/luaapi/importer/emit"
)

// Variables, and the sequences that repeat a line for each of their values, are expanded before a line is parsed.

// maxExpanded bounds a line with its variables replaced, in bytes.
const maxExpanded = 4 << 10

// A variable has the lines of its value.
type variable struct {
	lines    []string
	computed func(at emit.Position, argument string) string // instead of lines
}

type variables map[string]variable

var (
	definitionOf = regexp.MustCompile(`^\$([A-Za-z_]\w*)[ \t]*=[ \t]*(.*)$`)
	useOf        = regexp.MustCompile(`\$(?:\{([A-Za-z_]\w*)(?: +([\w ]*))?\}|([A-Za-z_]\w*))`)
)

// definition returns the name and the first line of a variable, if a line defines one.
func definition(code string) (name, value string, ok bool) {
	if !strings.HasPrefix(code, "$") {
		return "", "", false
	}
	m := definitionOf.FindStringSubmatch(code)
	if m == nil {
		return "", "", false
	}
	return m[1], m[2], true
}

// define sets a variable. It returns the name if the value goes on in the next line.
func (v variables) define(name, value string) (open string) {
	v[name] = variable{}
	return v.extend(name, value)
}

// extend adds a line to a variable. It returns the name if the value goes on in the next line.
func (v variables) extend(name, code string) (open string) {
	line, more := strings.CutSuffix(code, `\`)
	line = strings.TrimSpace(line)
	isOnlyLine := !more && len(v[name].lines) == 0
	if line != "" || isOnlyLine {
		v[name] = variable{lines: append(v[name].lines, line)}
	}
	if more {
		return name
	}
	return ""
}

// expand replaces the variables in a line. more are the lines that follow from a variable with several,
// which counts only at the end.
func (v variables) expand(code string, at emit.Position) (first string, more []string, changed bool) {
	if !strings.Contains(code, "$") {
		return code, nil, false
	}
	var b strings.Builder
	from := 0
	for _, m := range useOf.FindAllStringSubmatchIndex(code, -1) {
		name, argument := group(code, m, 1)+group(code, m, 3), group(code, m, 2)
		it, known := v[name]
		if m[6] >= 0 && m[1] < len(code) && !strings.ContainsRune(" \t,)", rune(code[m[1]])) {
			continue // $NAME.1 needs braces
		}
		isMisplaced := known && len(it.lines) > 1 && m[1] < len(code)
		if !known || isMisplaced || b.Len() > maxExpanded {
			continue
		}
		b.WriteString(code[from:m[0]])
		from = m[1]
		changed = true
		switch {
		case it.computed != nil:
			b.WriteString(it.computed(at, argument))
		case len(it.lines) > 0:
			b.WriteString(it.lines[0])
			more = it.lines[1:]
		}
	}
	b.WriteString(code[from:])
	return b.String(), more, changed
}

// group returns what group n of a match has, or nothing.
func group(text string, match []int, n int) string {
	if match[2*n] < 0 {
		return ""
	}
	return text[match[2*n]:match[2*n+1]]
}

// standardVariables returns the variables that keepalived defines.
func standardVariables(o Options) variables {
	text := func(value string) variable { return variable{lines: []string{value}} }
	return variables{
		"_HASH": text("#"), "_BANG": text("!"), "_INSTANCE": text(o.ID),
		"_PWD": {computed: func(at emit.Position, _ string) string { return onDirector(filepath.Dir(at.File), o.Root) }},
		"_ENV": {computed: func(_ emit.Position, name string) string { return os.Getenv(strings.TrimSpace(name)) }},
	}
}

// onDirector returns the absolute path that a directory has on the machine whose files are below root, or without a
// root, on this machine. A directory outside of root stays as it is.
func onDirector(dir, root string) string {
	absoluteDir, dirErr := filepath.Abs(dir)
	absoluteRoot, rootErr := filepath.Abs(cmp.Or(root, "/"))
	below, relErr := filepath.Rel(absoluteRoot, absoluteDir)
	if cmp.Or(dirErr, rootErr, relErr) != nil || !filepath.IsLocal(below) {
		return dir
	}
	return filepath.Join("/", below)
}

// maxSequence bounds the numbers of one ~SEQ.
const maxSequence = 100_000

var (
	sequenceOf = regexp.MustCompile(`^~SEQ(x?)[ \t]*\([ \t]*(\w+)[ \t]*,([^)]*)\)[ \t]*(.*)$`)
	listOf     = regexp.MustCompile(`^~LST[ \t]*\(([^)]*)\)[ \t]*(.*)$`)
)

// repeat reads a line that begins with ~SEQ or ~LST once for each value of its variables.
func (r *lineReader) repeat(at emit.Position, code string) error {
	names, sets, text := r.values(code, at)
	if r.lines+len(sets) > r.most {
		return r.tooMany(at, "lines")
	}
	if len(sets) == 0 {
		return r.add(piece{at: at, note: "keepalived does not understand this sequence: " + code})
	}
	if err := r.add(piece{at: at, comment: fmt.Sprintf("%s: %d times", code, len(sets))}); err != nil {
		return err
	}
	for _, set := range sets {
		for i, name := range names {
			value := ""
			if i < len(set) {
				value = set[i]
			}
			r.variables[name] = variable{lines: []string{value}}
		}
		if _, err := r.line(at, text, ""); err != nil {
			return err
		}
	}
	return nil
}

// values returns the variables of a sequence, their values one time after the other, and the line that
// is repeated.
func (r *lineReader) values(code string, at emit.Position) (names []string, sets [][]string, text string) {
	if m := listOf.FindStringSubmatch(code); m != nil {
		items := listItems(m[1])
		if len(items) < 2 {
			return nil, nil, ""
		}
		return items[0], items[1:], m[2]
	}
	m := sequenceOf.FindStringSubmatch(code)
	if m == nil {
		return nil, nil, ""
	}
	numbers, _, _ := r.variables.expand(m[3], at)
	base := 10
	if m[1] != "" {
		base = 16
	}
	for _, n := range sequence(strings.Split(numbers, ",")) {
		sets = append(sets, []string{strconv.FormatInt(n, base)})
	}
	return []string{m[2]}, sets, m[4]
}

// sequence returns the numbers from LAST, FIRST LAST or FIRST STEP LAST.
func sequence(words []string) (all []int64) {
	var n []int64
	for _, word := range words {
		i, err := strconv.ParseInt(strings.TrimSpace(word), 0, 32)
		if err != nil {
			return nil
		}
		n = append(n, i)
	}
	var first, step, last int64
	switch len(n) {
	case 1:
		first, step, last = 1, 1, n[0]
	case 2:
		first, step, last = n[0], 1, n[1]
	case 3:
		first, step, last = n[0], n[1], n[2]
	default:
		return nil
	}
	if len(n) < 3 && first > last {
		step = -1
	}
	if step == 0 || (last-first)*step < 0 || (last-first)/step >= maxSequence {
		return nil
	}
	for i := first; (last-i)*step >= 0; i += step {
		all = append(all, i)
	}
	return all
}

// listItems returns the items of a list such as "{a,b}, {1,2}, {3,4}". An item without braces is a single
// word.
func listItems(text string) (all [][]string) {
	for text = strings.TrimSpace(text); text != ""; text = strings.TrimLeft(text, " \t,") {
		var item string
		if inner, braced := strings.CutPrefix(text, "{"); braced {
			item, text, _ = strings.Cut(inner, "}")
		} else {
			item, text, _ = strings.Cut(text, ",")
		}
		var set []string
		for _, word := range strings.Split(item, ",") {
			set = append(set, strings.TrimSpace(word))
		}
		all = append(all, set)
	}
	return all
}
