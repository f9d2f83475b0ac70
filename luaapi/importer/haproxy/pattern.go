package haproxy

import (
	"regexp"
	"slices"

	"luavs/luaapi/importer/emit"
)

// responsePattern returns the expression for expect rstring. HAProxy fails an empty body or response even if that matches.
func (b *backend) responsePattern(l *line, pattern string) string {
	const anyCharacter = "(?s)."
	expression := b.remarks.Expression(l.at, pattern)
	switch {
	case !matchesAll(expression, ""):
	case matchesAnyText(expression):
		return anyCharacter
	default:
		b.remarks.Note(l.at, emit.Impossible,
			"expect rstring %s: matches an empty response, which HAProxy fails; make it require a character, as with + for *", pattern)
	}
	return expression
}

// matchesAnyText reports whether an expression matches the empty string at the start of every text, or at its end.
func matchesAnyText(expression string) bool {
	// Anchors and word boundaries tell only these kinds of character apart.
	kinds := []string{"a", " ", "\n"}
	return matchesAll(`^(?:`+expression+`)(?s:.)`, kinds...) || matchesAll(`(?s:.)(?:`+expression+`)$`, kinds...)
}

// matchesAll reports whether an expression is valid, and matches each of the texts.
func matchesAll(expression string, texts ...string) bool {
	re, err := regexp.Compile(expression)
	return err == nil && !slices.ContainsFunc(texts, func(text string) bool { return !re.MatchString(text) })
}
