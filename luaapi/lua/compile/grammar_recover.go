package compile

import (
	"math"
	"slices"
)

// After a mistake reading continues, so that all mistakes of a file are reported at
// once. The place to continue is found by indentation: the next line that is indented no
// more than the first of the statement or table field with the mistake (or than the first
// in its block or table), if it can begin another one or end the enclosing block. If the
// indentation does not help, reading ends: it is better to report a mistake later than to
// report one that does not exist.

// A unit is a statement, or a field of a table constructor, that is being read.
type unit struct {
	start, outer  int // the first tokens of the unit and of the enclosing one
	opened, loops int
	varargs       bool
	indent        int // of its line, or of an earlier unit in the same block or table if that is less
}

// unset is the value of an index or indentation before there is one.
const unset = math.MaxInt

// beginUnit begins a unit at the current token. indent is the least indentation of the
// units so far in the same block or table.
func (c *checker) beginUnit(indent *int) unit {
	*indent = min(*indent, c.token().indent)
	u := unit{start: c.at, outer: c.unitStart, opened: len(c.opened), loops: c.loops, varargs: c.varargs, indent: *indent}
	c.unitStart = c.at
	return u
}

// finishUnit ends a unit. After a mistake in it, it looks for a place to continue, where
// canContinue is true.
func (c *checker) finishUnit(u unit, canContinue func(token) bool) {
	if !c.failing && c.hasGuess(u.start, c.at) {
		c.skipToEnd()
	}
	if c.failing {
		c.recoverFrom(u, canContinue)
	}
	c.unitStart = u.outer
}

// recoverFrom continues after unit u, if it finds a place.
func (c *checker) recoverFrom(u unit, canContinue func(token) bool) {
	from := c.tokens[u.start]
	if !from.first || u.opened > c.unclosed || c.recoveries == maxErrors {
		return
	}
	c.opened = c.opened[:u.opened]
	depth := 0
	for i := u.start; i < len(c.tokens); i++ {
		t := c.tokens[i]
		if c.unclosed != unset && i > u.start && i < c.failedAt && t.first && t.indent <= u.indent && !t.isCloser() {
			c.unclosed = -1 // the indentation does not show where the closer is missing
			return
		}
		isPastMistake := i > u.start && i >= c.failedAt
		beginsOuterLine := t.first && t.indent <= u.indent
		mayBeOutside := depth <= 0 || c.unclosed != unset
		if isPastMistake && beginsOuterLine && mayBeOutside {
			if canContinue(t) {
				c.continueAt(u, i)
				return
			}
			if t.indent < u.indent {
				return
			}
		}
		depth += t.nestingChange()
	}
}

// continueAt continues at token i, in the block or table that contains u.
func (c *checker) continueAt(u unit, i int) {
	c.at, c.failing, c.unclosed = i, false, unset
	c.recoveries++
	c.loops, c.varargs = u.loops, u.varargs
	c.uncertain = u.opened
	c.elseIf = nil
}

// canContinue reports whether t can begin a statement or end the block.
func (c *checker) canContinue(t token) bool {
	switch {
	case t.endsBlock():
		return len(c.opened) > 0
	case t.kind == keywordToken:
		return !t.is("and") && !t.is("or") && !t.is("not") && !t.is("then") && !t.is("in") &&
			!t.is("nil") && !t.is("true") && !t.is("false")
	}
	return t.kind == nameToken || t.is("::")
}

// isConsequence reports whether a mistake at the current token may be the consequence of
// one that the scanner has reported.
func (c *checker) isConsequence() bool { return c.hasGuess(c.unitStart, c.at+1) }

// hasGuess reports whether one of the tokens from..to-1 is a guess.
func (c *checker) hasGuess(from, to int) bool {
	return slices.ContainsFunc(c.tokens[from:min(to, len(c.tokens))], func(t token) bool { return t.guessed })
}

// endsBlock reports whether t ends a block.
func (t token) endsBlock() bool {
	return t.kind == endToken || t.is("end") || t.is("else") || t.is("elseif") || t.is("until")
}

// isCloser reports whether t ends a block or closes a bracket.
func (t token) isCloser() bool { return t.endsBlock() || t.is("}") || t.is(")") || t.is("]") }

// nestingChange returns 1 for a token that needs a closer and -1 for a closer.
func (t token) nestingChange() int {
	switch {
	case t.is("{"), t.is("("), t.is("["), t.is("function"), t.is("if"), t.is("do"), t.is("repeat"):
		return 1
	case t.is("}"), t.is(")"), t.is("]"), t.is("end"), t.is("until"):
		return -1
	}
	return 0
}
