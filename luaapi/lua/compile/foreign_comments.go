package compile

import (
	"slices"
	"strings"
)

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
