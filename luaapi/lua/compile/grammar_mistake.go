package compile

import "fmt"

// This file has the messages for mistakes in the grammar.

// closerOf returns the token that closes open.
func closerOf(open token) string {
	switch open.text {
	case "{":
		return "}"
	case "(":
		return ")"
	case "[":
		return "]"
	case "repeat":
		return "until"
	}
	return "end"
}

// expectCloser skips the closer of the innermost open bracket or block, or reports that
// it is missing.
func (c *checker) expectCloser(open token, closer string) {
	t := c.token()
	if !t.is(closer) {
		c.reportUnclosed(open, t)
		return
	}
	c.next()
	c.opened = c.opened[:len(c.opened)-1]
	certain := len(c.opened) >= c.uncertain
	c.uncertain = min(c.uncertain, len(c.opened))
	if c.misindented == nil && t.first && t.indent < open.indent && certain {
		c.misindented = new(open)
	}
}

// reportUnclosed reports that open has no closer before t. If a closer inside was
// indented less than its opener, it probably belongs to open, and the message is about
// the inner opener.
func (c *checker) reportUnclosed(open, t token) {
	if c.reportForeignOperator(c.at) {
		return
	}
	c.unclosed = min(c.unclosed, len(c.opened)-1)
	if c.misindented != nil && precedes(open.place, c.misindented.place) {
		open = *c.misindented
	} else if c.uncertain >= len(c.opened) {
		c.skipToEnd() // probably the consequence of an earlier mistake
		return
	}
	hint := fmt.Sprintf("`%s` is missing", closerOf(open))
	if c.elseIf != nil && closerOf(open) == "end" {
		hint = fmt.Sprintf("`else if` at line %d opens a block of its own: write `elseif`", c.elseIf.line)
	}
	if closerOf(open) == ")" && t.line == open.line {
		c.fail(t, "", "`,` or `)` is missing before %s: the `(` at column %d is not closed", t.quoted(), open.col)
		return
	}
	c.fail(open, hint, "%s opened at line %d is not closed: %s follows at line %d", open.quoted(), open.line, t.quoted(), t.line)
}

// expect skips the keyword or operator s, or reports that it is missing in the statement
// that begins at from.
func (c *checker) expect(s string, from token) {
	t := c.token()
	if t.is(s) {
		c.next()
		return
	}
	if c.reportForeignOperator(c.at) {
		return
	}
	if c.previous().is("}") && s != "in" {
		c.unclosed = min(c.unclosed, len(c.opened)) // the block has braces, so no `end` will follow
	}
	c.fail(t, c.missingWordHint(s, t), "`%s` is missing before %s: it belongs to %s at line %d", s, t.quoted(), from.quoted(), from.line)
}

// reportStrayEnd reports a word that ends a block although none is open. After another
// mistake it reports nothing, because this is probably a consequence.
func (c *checker) reportStrayEnd() {
	t := c.next()
	if len(c.errs) > 0 {
		return
	}
	c.errs = append(c.errs, errorAt(t, "one `"+t.text+"` too many, or its block was closed before?", "%s closes nothing: no block is open here", t.quoted()))
}

// reportMissingSeparator reports that neither a comma nor the closer follows a field, but
// t. The table begins at open.
func (c *checker) reportMissingSeparator(open, t token) {
	was := c.previous()
	switch {
	case t.is("="):
		c.fail(t, `a key that is not a plain name is written ["key"] = value`, "%s cannot appear before `=` in a table", was.quoted())
	case t.is(":"):
		c.fail(t, "a field is written name = value", "`:` does not belong here")
	case was.kind == nameToken && t.kind == numberToken && !t.first:
		c.fail(t, "write "+was.text+" ("+t.text+")", "%s cannot follow %s: Lua needs parentheses around a number", t.quoted(), was.quoted())
	case c.beginsField(t) && !(t.first && t.indent <= open.indent):
		c.fail(t, "a comma between fields, or the `}` of the table?", "`,` or `}` is missing before %s; the `{` was opened at line %d", t.quoted(), open.line)
	default:
		c.reportUnclosed(open, t)
	}
}

// beginsField reports whether a field can begin with t.
func (c *checker) beginsField(t token) bool {
	switch t.kind {
	case nameToken, numberToken, stringToken:
		return true
	case keywordToken:
		if t.is("function") {
			return c.peek(1).is("(")
		}
		return t.isOneOf("nil true false not")
	}
	return t.is("{") || t.is("[") || t.is("...")
}

// reportMissingValue reports t in place of an expression.
func (c *checker) reportMissingValue(t token) {
	was := c.previous()
	isKeywordOrEnd := t.kind == endToken || t.kind == keywordToken
	switch {
	case c.reportForeignOperator(max(c.at-1, 0)) || c.reportForeignOperator(c.at):
	case t.is("=") && was.is("="), was.is("=") && t.is("=="):
		c.fail(t, "`==` compares, `=` assigns", "a value is missing before %s", t.quoted())
	case t.is("=") && was.isOneOf("< > ~="):
		c.fail(t, "", "a value is missing before %s", t.quoted())
	case t.is(">") && was.isOneOf("= <"):
		c.fail(t, "\"not equal\" is written `~=`, a field name = value", "a value is missing before `>`")
	case t.isOneOf("} ) ]") && was.is(","):
		c.fail(was, "", "a value is missing after `,`")
	case len(c.opened) > 0 && isKeywordOrEnd && !t.isOneOf("then do"):
		c.reportUnclosed(c.opened[len(c.opened)-1], t)
	case t.is("}") || t.is(")") || t.is("]"):
		c.reportStrayCloser(t)
	case t.is("{"): // only at the start of a statement: a value can be a table
		c.fail(t, `a block has no braces and ends with "end"; a policy is Lua, not JSON`, "a table cannot stand alone")
	case was.is(".") || was.is(":"):
		c.fail(t, "", "a name is missing after %s", was.quoted())
	default:
		c.fail(t, "", "a value is missing before %s", t.quoted())
	}
}

// reportStrayCloser reports a closing bracket t in place of an expression.
func (c *checker) reportStrayCloser(t token) {
	if len(c.opened) == 0 {
		c.fail(t, "one too many, or was it closed before?", "%s closes nothing: none is open here", t.quoted())
		return
	}
	if open := c.opened[len(c.opened)-1]; t.first && closerOf(open) == "end" {
		c.reportUnclosed(open, t)
		return
	}
	c.fail(t, "", "a value is missing before %s", t.quoted())
}

// reportNoStatement reports an expression that is not a statement. It begins at first,
// and t follows it.
func (c *checker) reportNoStatement(first, t token) {
	if c.failing || c.reportForeignOperator(c.at) {
		return
	}
	hint, ok := foreignWords[first.text]
	switch {
	case ok && first.kind == nameToken:
	case t.is("=="):
		hint = "`=` assigns; `==` compares"
	case t.kind == nameToken && t.line == first.line:
		hint = "is an operator, a comma or a quote missing?"
	}
	c.fail(first, hint, "this is neither a call nor an assignment, so it does nothing; %s follows", t.quoted())
}
