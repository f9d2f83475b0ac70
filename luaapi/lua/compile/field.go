package compile

import "strings"

// A call is a function call with table constructors among its arguments, or of a module's function.
type call struct {
	line   int // of the start of the called expression, as gopher-lua reports it
	tables []*table

	first    string // the first token of the called expression
	function string // "module.function"; empty for others
	literals []literal
}

// A table is a table constructor.
type table struct {
	open, close place
	fields      []field
}

// A field is an entry of a table constructor.
type field struct {
	name   string // "[ ]" for a computed key
	index  int    // from 1, for an entry without a key
	at     place
	tables []*table // the table constructors of its value
	value  literal
}

// callsIn returns the calls in a text without mistakes, by their lines.
func callsIn(text string) map[int][]*call {
	tokens, _ := scan(text)
	byLine := map[int][]*call{}
	for _, call := range check(tokens).calls {
		byLine[call.line] = append(byLine[call.line], call)
	}
	return byLine
}

// keyName returns the name in ["name"], or "[ ]" for a computed key. The tokens after
// the opening bracket are key and closer.
func keyName(key, closer token) string {
	if key.kind == stringToken && closer.is("]") && !strings.Contains(key.text, `\`) && len(key.text) > 2 {
		return strings.Trim(key.text, `"'`)
	}
	return "[ ]"
}

// FieldLine returns the position of a field in the table constructors that are
// arguments of the call at callLine. That is the line that L.Where(1) returns in a
// binding: where the called expression begins, such as `virtual_server` in
// `virtual_server "10.0.0.1:80" {`.
//
// Each element of path goes one level down: a string is the name of a field, an int
// the number of an entry without a name, from 1. The value of a field may be a table
// constructor, or a call with one among its arguments: the path (2, "weight") is the
// weight in the second `real_server "..." {}`.
//
// ok is false if no call at that line has the field. If several have it, FieldLine
// returns the line of the first one and column 0.
func (c *Chunk) FieldLine(callLine int, path ...any) (line, col int, ok bool) {
	best, several := place{}, false
	for _, call := range c.calls()[callLine] {
		t, found := findField(call.tables, path)
		if !found {
			continue
		}
		if best.line > 0 && best != t {
			several = true
		}
		if best.line == 0 || precedes(t, best) {
			best = t
		}
	}
	if several {
		return best.line, 0, true
	}
	return best.line, best.col, best.line > 0
}

func precedes(a, b place) bool {
	if a.line != b.line {
		return a.line < b.line
	}
	return a.col < b.col
}

// findField returns the place of path in one of the tables.
func findField(tables []*table, path []any) (place, bool) {
	for _, t := range tables {
		if len(path) == 0 {
			return t.open, true
		}
		for _, f := range t.fields {
			if f.name != path[0] && f.index != path[0] {
				continue
			}
			if len(path) == 1 {
				return f.at, true
			}
			if at, ok := findField(f.tables, path[1:]); ok {
				return at, true
			}
		}
	}
	return place{}, false
}

// A Repeat is a field that occurs twice in a table constructor. Lua silently keeps the
// last value.
type Repeat struct {
	Name         string
	Line, Column int
	First        int // the line of the previous one
}

// Repeats returns the repeated fields in all table constructors of the chunk.
func (c *Chunk) Repeats() []Repeat { return c.repeats }

// noteRepeat records f if its table already has a field with that name. Lines has the line of each earlier name.
func (c *checker) noteRepeat(lines map[string]int, f field) {
	if f.name == "" || f.name == "[ ]" {
		return
	}
	if first, ok := lines[f.name]; ok {
		c.repeats = append(c.repeats, Repeat{Name: f.name, Line: f.at.line, Column: f.at.col, First: first})
	}
	lines[f.name] = f.at.line
}
