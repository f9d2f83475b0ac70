package compile

// isBinaryOperator reports whether a token stands between two values. Priorities do not matter here:
// any order of operators is valid.
func isBinaryOperator(text string) bool {
	switch text {
	case "or", "and", "<", ">", "<=", ">=", "~=", "==", "..", "+", "-", "*", "/", "%", "^":
		return true
	}
	return false
}

func (c *checker) exprs() {
	c.expr()
	for c.accept(",") {
		c.expr()
	}
}

// expr reads an expression. It returns the table constructors of its value: the
// expression itself if it is one, or the arguments if it is a call.
func (c *checker) expr() []*table {
	if !c.enter() {
		return nil
	}
	defer c.leave()
	var tables []*table
	for {
		for c.accept("not") || c.accept("-") || c.accept("#") {
		}
		tables = append(tables, c.simpleExpr()...)
		if c.failing || !isBinaryOperator(c.token().text) {
			return tables
		}
		c.next()
	}
}

func (c *checker) simpleExpr() []*table {
	t := c.token()
	switch {
	case t.kind == numberToken || t.kind == stringToken || t.is("nil") || t.is("true") || t.is("false"):
		c.next()
	case t.is("..."):
		c.next()
		if !c.varargs {
			c.fail(t, "add ... to its parameters", "`...` is outside a function with a variable number of arguments")
		}
	case t.is("{"):
		return []*table{c.table()}
	case t.is("function") && c.peek(1).kind != nameToken:
		c.next()
		c.function(t)
	default:
		n := len(c.calls)
		if c.suffixedExpr() && len(c.calls) > n {
			return c.calls[len(c.calls)-1].tables
		}
	}
	return nil
}

// suffixedExpr reads a name or an expression in parentheses and the fields, indices
// and calls that follow. It reports whether the last of these is a call.
func (c *checker) suffixedExpr() (isCall bool) {
	if !c.enter() {
		return false
	}
	defer c.leave()
	t := c.token()
	switch {
	case t.kind == nameToken:
		c.next()
	case t.is("("):
		c.bracket(")", func() { c.expr() })
	default:
		c.reportMissingValue(t)
		return false
	}
	here := call{line: t.line, first: t.text}
	for first := c.at; !c.failing; {
		switch n := c.token(); {
		case n.is("."):
			c.next()
			c.expectName("a field name")
			isCall = false
		case n.is("["):
			c.bracket("]", func() { c.expr() })
			isCall = false
		case n.is(":"):
			c.next()
			c.method(n)
			tables, _ := c.arguments()
			here.tables = append(here.tables, tables...)
			isCall = true
		case n.is("(") || n.is("{") || n.kind == stringToken:
			module := t.kind == nameToken && c.tokens[first].is(".") && c.at == first+2
			tables, literals := c.arguments()
			here.tables = append(here.tables, tables...)
			if module {
				here.function, here.literals = t.text+"."+c.tokens[first+1].text, literals
			}
			isCall = true
		default:
			if len(here.tables) > 0 || here.function != "" {
				c.calls = append(c.calls, new(here))
			}
			return isCall
		}
	}
	return isCall
}

// method reads the name of a method and checks that arguments follow.
func (c *checker) method(colon token) {
	if t := c.token(); t.kind != nameToken {
		c.fail(colon, "a field is written name = value", "`:` begins a method call, but no name follows")
	}
	c.next()
	if t := c.token(); !c.failing && !t.is("(") && !t.is("{") && t.kind != stringToken {
		c.fail(colon, "a field is read with `.`, a method is called with `:name(...)`", "`:` begins a method call, but no arguments follow")
	}
}

// arguments reads the arguments of a call. It returns the table constructors in them, and what each
// argument is.
func (c *checker) arguments() (tables []*table, literals []literal) {
	t := c.token()
	switch {
	case t.kind == stringToken:
		literals = []literal{{text: stringText(c.next())}}
	case t.is("{"):
		tables = []*table{c.table()}
		literals = []literal{{table: tables[0]}}
	case t.first:
		c.fail(t, "put `;` before it, or move it to the line before", "this `(` could continue the previous line or begin a statement")
	default:
		c.bracket(")", func() {
			if c.token().is(")") {
				return
			}
			for more := true; more; more = c.accept(",") {
				inside, value := c.value()
				tables, literals = append(tables, inside...), append(literals, value)
			}
		})
	}
	return tables, literals
}

// bracket reads a pair of brackets; inside reads the content.
func (c *checker) bracket(closer string, inside func()) {
	t := c.next()
	c.opened = append(c.opened, t)
	inside()
	c.expectCloser(t, closer)
}

// table reads a table constructor.
func (c *checker) table() *table {
	open := c.token()
	t := &table{open: open.place}
	c.bracket("}", func() {
		items, indent := 0, unset
		lines := map[string]int{}
		for !c.failing && !c.token().is("}") {
			here := c.beginUnit(&indent)
			f := c.field()
			c.noteRepeat(lines, f)
			if f.name == "" {
				items++
				f.index = items
			}
			t.fields = append(t.fields, f)
			if n := c.token(); !c.accept(",") && !c.accept(";") && !n.is("}") && !c.failing {
				c.reportMissingSeparator(open, n)
			}
			c.finishUnit(here, func(n token) bool { return n.is("}") || c.beginsField(n) })
		}
	})
	t.close = c.previous().place
	return t
}

// field reads one field of a table constructor.
func (c *checker) field() field {
	first := c.token()
	f := field{at: first.place}
	switch {
	case first.kind == nameToken && c.peek(1).is("="):
		f.name = first.text
		c.next()
		c.next()
	case first.is("["):
		f.name = keyName(c.peek(1), c.peek(2))
		c.bracket("]", func() { c.expr() })
		c.expect("=", first)
	}
	f.tables, f.value = c.value()
	return f
}
