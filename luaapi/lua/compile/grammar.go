package compile

import "fmt"

// maxNesting is how deep blocks, brackets and operators can be nested.
const maxNesting = 200

// A checker reads the tokens of a chunk by the grammar of Lua. After a mistake it skips
// to the end of the text, so that all functions return; then recoverFrom looks for a
// place to continue.
type checker struct {
	tokens     []token
	at         int
	errs       []*Error
	failing    bool // a mistake was reported, and the current token is the end
	failedAt   int  // the token at which it was reported
	unitStart  int  // the token that began the innermost statement or field
	recoveries int  // how often reading continued after a mistake
	unclosed   int  // index in opened of the one without a closer, or unset
	uncertain  int  // how many of opened may have lost their closer to an earlier mistake

	depth       int
	loops       int     // around the current statement, within its function
	varargs     bool    // the current function has "..."
	opened      []token // open brackets and blocks, innermost last
	misindented *token  // an opener whose closer is indented less
	elseIf      *token  // the first `if` after `else` on the same line
	calls       []*call
	repeats     []Repeat
}

// check reads all tokens. The result has the mistakes, the repeated fields and the calls.
func check(tokens []token) *checker {
	c := &checker{tokens: tokens, varargs: true, unclosed: unset}
	for c.block(); !c.failing && c.token().kind != endToken; c.block() {
		c.reportStrayEnd()
	}
	return c
}

func (c *checker) token() token { return c.tokens[c.at] }

// peek returns the n-th token after the current one.
func (c *checker) peek(n int) token { return c.tokens[min(c.at+n, len(c.tokens)-1)] }

func (c *checker) previous() token { return c.tokens[max(c.at-1, 0)] }

func (c *checker) next() token {
	t := c.token()
	if c.at < len(c.tokens)-1 {
		c.at++
	}
	return t
}

// accept skips the current token if it is s.
func (c *checker) accept(s string) bool {
	if c.token().is(s) {
		c.next()
		return true
	}
	return false
}

// fail reports a mistake at t and skips to the end.
func (c *checker) fail(t token, hint, format string, args ...any) {
	if !c.failing && !c.isConsequence() {
		c.errs = append(c.errs, errorAt(t, hint, format, args...))
	}
	c.skipToEnd()
}

func errorAt(t token, hint, format string, args ...any) *Error {
	return &Error{Line: t.line, Column: t.col, Message: fmt.Sprintf(format, args...), Hint: hint}
}

// skipToEnd makes the end of the text the current token.
func (c *checker) skipToEnd() {
	if !c.failing {
		c.failing, c.failedAt = true, c.at
	}
	c.at = len(c.tokens) - 1
}

// enter increases the depth of nesting. It reports a mistake and returns false if that
// is too deep.
func (c *checker) enter() bool {
	c.depth++
	if c.depth > maxNesting {
		c.fail(c.token(), "", "nested more than %d levels deep", maxNesting)
		return false
	}
	return true
}

func (c *checker) leave() { c.depth-- }

// expectName skips a name. If there is none, it reports an error that refers to the missing name by description.
func (c *checker) expectName(description string) {
	if t := c.token(); t.kind != nameToken {
		c.fail(t, c.missingNameHint(t), "%s is missing before %s", description, t.quoted())
		return
	}
	c.next()
}

// block reads statements up to the end of the block.
func (c *checker) block() {
	if !c.enter() {
		return
	}
	defer c.leave()
	for indent := unset; !c.failing && !c.token().endsBlock(); {
		here := c.beginUnit(&indent)
		switch t := c.token(); {
		case t.is("return"):
			c.next()
			c.returnValues()
			c.expectBlockEnd(t)
		case t.is("break"):
			c.next()
			if c.loops == 0 {
				c.fail(t, "", "`break` is not inside a loop")
			}
			c.expectBlockEnd(t)
		default:
			c.statement(t)
		}
		c.accept(";")
		c.finishUnit(here, c.canContinue)
	}
}

// returnValues reads the optional expressions after `return`.
func (c *checker) returnValues() {
	if t := c.token(); t.endsBlock() || t.is(";") {
		return
	}
	c.exprs()
}

// expectBlockEnd reports a mistake if a statement follows t, a `return` or `break`.
func (c *checker) expectBlockEnd(t token) {
	c.accept(";")
	if n := c.token(); !n.endsBlock() {
		if c.reportForeignOperator(c.at) {
			return
		}
		hint, ok := foreignWords[n.text]
		if !ok || n.kind != nameToken {
			hint = "put it in a block of its own: do " + t.text + " end"
		}
		c.fail(n, hint, "%s must be the last statement of its block, but %s follows", t.quoted(), n.quoted())
	}
}
