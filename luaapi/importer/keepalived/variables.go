package keepalived

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"luavs/luaapi/importer/emit"
)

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
