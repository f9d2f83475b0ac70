package terminal

import (
	"strings"
	"unicode"

	"golang.org/x/text/width"
)

// Wrap breaks a line between words, and indents its continuations. A word that is wider than the columns stays whole.
func Wrap(line string, columns int) []string {
	text := strings.TrimLeft(line, " ")
	indent := line[:len(line)-len(text)]
	words := strings.Split(text, " ")
	all := []string{indent + words[0]}
	for _, word := range words[1:] {
		last := &all[len(all)-1]
		if word == "" || Width(*last+" "+word) <= columns {
			*last += " " + word
		} else {
			*last = strings.TrimRight(*last, " ")
			all = append(all, indent+"  "+word)
		}
	}
	return all
}

// Width returns how many columns a text takes.
func Width(text string) (columns int) {
	for _, r := range text {
		columns += RuneWidth(r)
	}
	return columns
}

// RuneWidth returns how many columns a character takes.
func RuneWidth(r rune) int {
	if kind := width.LookupRune(r).Kind(); kind == width.EastAsianWide || kind == width.EastAsianFullwidth {
		return 2
	}
	if unicode.In(r, unicode.Mn, unicode.Me) {
		return 0
	}
	return 1
}
