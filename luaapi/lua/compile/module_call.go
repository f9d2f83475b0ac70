package compile

import "strings"

// A ModuleCall is a call such as exec.run { "ssh", user = "deploy" }, with those arguments whose
// text is in the code.
type ModuleCall struct {
	// Text is the first argument, or the first entry of the table that is the first argument. It
	// is empty if the code computes it.
	Text string

	// Options has the fields of all tables that are arguments. The value of one that the code
	// computes is empty.
	Options map[string]string
}

// ModuleCalls returns the calls at a line of the function that is called name, such as "exec.run".
// The line is that of [Use].
func (c *Chunk) ModuleCalls(line int, name string) []ModuleCall {
	var found []ModuleCall
	for _, call := range c.calls()[line] {
		if call.function == name {
			found = append(found, moduleCall(call.literals))
		}
	}
	return found
}

func moduleCall(arguments []literal) ModuleCall {
	m := ModuleCall{Options: map[string]string{}}
	for i, l := range arguments {
		if i == 0 {
			m.Text = l.text
		}
		if l.table == nil {
			continue
		}
		for _, f := range l.table.fields {
			switch {
			case f.name != "":
				m.Options[f.name] = f.value.text
			case i == 0 && f.index == 1:
				m.Text = f.value.text
			}
		}
	}
	return m
}

// A literal is an expression that is a text, a table constructor or a path such as lib.web. It is empty for all
// others, and for a text with an escape sequence.
type literal struct {
	text  string
	path  string
	table *table
}

// value reads an expression. Besides its table constructors, it returns what the expression is.
func (c *checker) value() ([]*table, literal) {
	first, from := c.token(), c.at
	tables := c.expr()
	switch {
	case first.kind == stringToken && c.at == from+1:
		return tables, literal{text: stringText(first)}
	case first.is("{") && len(tables) == 1 && c.previous().place == tables[0].close:
		return tables, literal{table: tables[0]}
	}
	return tables, literal{path: pathOf(c.tokens[from:c.at])}
}

// stringText returns the value of a string without escape sequences, in quotes or in [[ ]].
func stringText(t token) string {
	if text, ok := strings.CutPrefix(t.text, "[["); ok {
		return strings.TrimPrefix(strings.TrimSuffix(text, "]]"), "\n")
	}
	if len(t.text) < 2 || t.text[0] == '[' || strings.Contains(t.text, `\`) {
		return ""
	}
	return t.text[1 : len(t.text)-1]
}
