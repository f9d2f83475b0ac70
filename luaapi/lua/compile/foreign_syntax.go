package compile

import (
	"slices"
	"strings"
)

// A word or a comment of another language gets an error that says how Lua writes it.

// foreignWords are words that begin a statement in other languages, with hints.
var foreignWords = map[string]string{
	"elif": "write `elseif`", "elsif": "write `elseif`",
	"func": "write `function`", "def": "write `function`", "fn": "write `function`",
	"var": "write `local`", "let": "write `local`", "const": "write `local`",
	"import": "http, json and the other modules are there already", "include": "http, json and the other modules are there already",
	"switch": "write if ... elseif ... end", "case": "write if ... elseif ... end",
	"continue": "write goto continue, and ::continue:: before the loop's end",
	"try":      "write pcall(function() ... end)",
}

// reportForeignOperator reports an operator of other languages at token i. It returns
// true if there is one, or if a mistake was reported before.
func (c *checker) reportForeignOperator(i int) bool {
	t, n := c.tokens[i], c.tokens[min(i+1, len(c.tokens)-1)]
	joined := n.line == t.line && n.col == t.col+len(t.text)
	switch {
	case c.failing:
		return true
	case !joined:
		return false
	case n.is("=") && t.isOneOf("+ - * / .. %"):
		c.fail(t, "write x = x "+t.text+" ...", "Lua has no `%s=`", t.text)
	case t.is("+") && n.is("+"):
		c.fail(t, "write x = x + 1", "Lua has no `++`")
	case t.is("/") && n.isOneOf("/ *"):
		c.fail(t, "a comment begins with `--`, a long one is --[[ ... ]]", "`/%s` is not Lua", n.text)
	default:
		return false
	}
	return true
}

// missingWordHint returns a hint for a statement that has t in place of word.
func (c *checker) missingWordHint(word string, t token) string {
	switch {
	case word != "then" && word != "do" && word != "in":
		return ""
	case t.is("=") && word != "in":
		return "`=` assigns; `==` compares"
	case c.previous().is("}") || t.is("{"):
		return "a block has no braces: it begins with `" + word + "` and ends with `end`"
	}
	return ""
}

// missingNameHint returns a hint for t in place of a name.
func (c *checker) missingNameHint(t token) string {
	was := c.previous()
	switch {
	case t.kind == keywordToken:
		return t.quoted() + " is a Lua keyword"
	case t.is("(") && was.is("for"):
		return "a loop is written for i = 1, 3 do ... end"
	case t.is("(") && was.is("function"):
		return "a function without a name is a value: local name = function() ... end"
	case t.kind == stringToken && was.is("goto"):
		return "a label has no quotes"
	}
	return ""
}

// Configuration files begin a comment with # or !. The first is an operator of Lua, so what follows it decides
// whether there is an error, and which.

const commentHint = "a comment begins with `--`"

// explainComments returns the errors of a text with one for each such comment in place of its consequences. If the
// comments cause none of them, it returns the errors as they are.
func explainComments(text string, tokens []token, errs Errors) Errors {
	lines := splitLines(text)
	var comments Errors
	for _, t := range tokens {
		if t.kind == endToken || t.line > len(lines) || !beginsComment(t, lines[t.line-1]) {
			continue
		}
		line := lines[t.line-1]
		comments = append(comments, errorAt(t, commentHint, "`%c` does not begin a comment in Lua", line[t.col-1]))
		lines[t.line-1] = line[:t.col-1]
	}
	if len(comments) == 0 {
		return errs
	}
	rest, restErrs := scan(strings.Join(lines, "\n"))
	restErrs = append(restErrs, check(rest).errs...)
	if len(restErrs) >= len(errs) {
		return errs
	}
	return slices.Concat(comments, restErrs)
}

// beginsComment reports whether a token is a # or ! that begins its line, or that stands between an entry and a space.
func beginsComment(t token, line string) bool {
	if t.col > len(line) {
		return false
	}
	before, rest := line[:t.col-1], line[t.col-1:]
	hasSign := rest[0] == '#' || rest[0] == '!'
	if !hasSign || strings.HasPrefix(rest, "!=") {
		return false
	}
	code := strings.TrimSpace(before)
	followsEntry := strings.TrimRight(code, `,{}"`) != code
	isTrailing := followsEntry && strings.HasPrefix(rest[1:], " ")
	return t.first || isTrailing
}

// CommentHint returns a hint in parentheses for an error in a line that begins with #, or else "". Such a line is
// valid Lua if an expression follows, as in a real_server that was meant to be commented out.
func (c *Chunk) CommentHint(line int) string {
	lines := c.lines()
	if line < 1 || line > len(lines) || !strings.HasPrefix(strings.TrimSpace(lines[line-1]), "#") {
		return ""
	}
	return " (`#` takes a length; " + commentHint + ")"
}
