package compile

func (c *checker) statement(t token) {
	switch {
	case t.is("if"):
		c.ifStatement()
	case t.is("while"):
		c.next()
		c.expr()
		c.expect("do", t)
		c.loop(t)
	case t.is("do"):
		c.next()
		c.body(t)
	case t.is("for"):
		c.forStatement()
	case t.is("repeat"):
		c.repeatStatement()
	case t.is("function"):
		c.functionStatement()
	case t.is("local"):
		c.localStatement()
	case t.is("goto"):
		c.next()
		c.expectName("the name of a label")
	case t.is("::"):
		c.next()
		c.expectName("the name of a label")
		c.expect("::", t)
	case t.is(";"):
	default:
		c.exprStatement()
	}
}

// body reads a block and its `end`. The block was opened at t.
func (c *checker) body(t token) {
	c.opened = append(c.opened, t)
	c.block()
	c.expectCloser(t, "end")
}

func (c *checker) loop(t token) {
	c.loops++
	c.body(t)
	c.loops--
}

func (c *checker) ifStatement() {
	t := c.next()
	c.opened = append(c.opened, t)
	c.expr()
	c.expect("then", t)
	c.block()
	for !c.failing && c.token().is("elseif") {
		branch := c.next()
		c.expr()
		c.expect("then", branch)
		c.block()
	}
	if c.accept("else") {
		if n := c.token(); n.is("if") && n.line == c.previous().line && c.elseIf == nil {
			c.elseIf = &n
		}
		c.block()
	}
	c.expectCloser(t, "end")
}

func (c *checker) forStatement() {
	t := c.next()
	c.expectName("the name of the loop variable")
	if c.accept("=") {
		c.expr()
		c.expect(",", t)
		c.expr()
		if c.accept(",") {
			c.expr()
		}
	} else {
		for c.accept(",") {
			c.expectName("the name of a loop variable")
		}
		c.expect("in", t)
		c.exprs()
	}
	c.expect("do", t)
	c.loop(t)
}

func (c *checker) repeatStatement() {
	t := c.next()
	c.opened = append(c.opened, t)
	c.loops++
	c.block()
	c.loops--
	c.expectCloser(t, "until")
	c.expr()
}

func (c *checker) functionStatement() {
	t := c.next()
	c.expectName("the name of the function")
	for c.accept(".") {
		c.expectName("a field name")
	}
	if c.accept(":") {
		c.expectName("the name of the method")
	}
	c.function(t)
}

func (c *checker) localStatement() {
	c.next()
	if t := c.token(); t.is("function") {
		c.next()
		c.expectName("the name of the function")
		c.function(t)
		return
	}
	c.expectName("the name of the variable")
	for c.accept(",") {
		c.expectName("the name of a variable")
	}
	if c.accept("=") {
		c.exprs()
	}
}

// function reads the parameters and the body of a function that was opened at t.
func (c *checker) function(t token) {
	varargs, loops := c.varargs, c.loops
	c.varargs, c.loops = false, 0
	open := c.token()
	c.expect("(", t)
	for !c.failing && !c.token().is(")") {
		if c.accept("...") {
			c.varargs = true
			break
		}
		c.expectName("the name of a parameter")
		if !c.accept(",") {
			break
		}
		if c.token().is(")") {
			c.fail(c.token(), "remove the last comma", "the name of a parameter is missing before `)`")
		}
	}
	c.opened = append(c.opened, open)
	c.expectCloser(open, ")")
	c.body(t)
	c.varargs, c.loops = varargs, loops
}

// exprStatement reads a call or an assignment.
func (c *checker) exprStatement() {
	t := c.token()
	if c.reportForeignOperator(c.at) {
		return
	}
	isCall := c.suffixedExpr()
	n := c.token()
	if !n.is("=") && !n.is(",") {
		if !isCall {
			c.reportNoStatement(t, n)
		}
		return
	}
	for first := true; first || c.accept(","); first = false {
		if !first {
			isCall = c.suffixedExpr()
		}
		if isCall || c.previous().is(")") {
			c.fail(c.previous(), "", "only a variable or a field can be assigned to")
		}
	}
	c.expect("=", t)
	c.exprs()
}
