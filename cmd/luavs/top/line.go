package top

import (
	"slices"
	"strings"
	"unicode"

	"luavs/cmd/luavs/terminal"
)

// A screen consists of lines, whose texts and columns are cut, filled or wrapped to fit the width of the terminal.

// A line is a text in one style.
type line struct {
	text  string
	style string // parameters of the terminal's SGR sequence
	key   string // of what the user chooses with it
}

// The colours are the terminal's own, and only repeat what marks and bold say.
const (
	bold, reverse     = "1", "7"
	red, yellow, cyan = "1;31", "1;33", "36"
)

// marked returns a line with the mark and the style of a condition, a state or an event.
func marked(indent, kind, text string) line {
	mark, style := ".", ""
	switch kind {
	case "bad", "down", "quorum_lost", "isolated", "unfit", "problem":
		mark, style = "x", red
	case "warn", "suspect", "degraded", "unchecked", "refused", "rejected", "failed", "drift", "left", "abstains", "replaced":
		mark, style = "!", yellow
	case "hand", "draining", "drained":
		mark, style = "v", cyan
	case "maintenance":
		mark, style = "=", cyan
	case "standby":
		mark = "-"
	case "unknown":
		mark = "?"
	}
	return line{text: indent + mark + " " + text, style: style}
}

// fit returns a text that fills exactly so many columns, without anything that a terminal would obey.
func fit(text string, columns int) string {
	var b strings.Builder
	for _, r := range text {
		if !unicode.IsPrint(r) {
			r = '.'
		}
		if terminal.RuneWidth(r) > columns {
			break
		}
		b.WriteRune(r)
		columns -= terminal.RuneWidth(r)
	}
	return b.String() + strings.Repeat(" ", max(0, columns))
}

// shorten cuts a text that is too wide after a word, and marks the cut. It leaves a single long word to [fit].
func shorten(text string, columns int) string {
	const ellipsis = "..."
	if terminal.Width(strings.TrimRight(text, " ")) <= columns {
		return text
	}
	start := fit(text, columns-len(ellipsis))
	end := strings.LastIndexByte(start, ' ')
	if end < len(start)/2 {
		return text
	}
	return start[:end+1] + ellipsis
}

// maxWrapped is how many lines one text may take. The rest of it is cut off.
const maxWrapped = 3

// wrapped breaks a line between words.
func (l line) wrapped(columns int) (all []line) {
	for _, text := range terminal.Wrap(l.text, columns) {
		if len(all) == maxWrapped {
			all[maxWrapped-1].text += " " + strings.TrimSpace(text)
		} else {
			all = append(all, line{text: text, style: l.style})
		}
	}
	return all
}

// followedBy adds the names of servers to a line: at its end if they fit, and otherwise below it.
func (l line) followedBy(names string, columns int) []line {
	if names == "" {
		return l.wrapped(columns)
	}
	whole := l.text + " (" + names + ")"
	if terminal.Width(whole) <= columns {
		return []line{{text: whole, style: l.style}}
	}
	return append(l.wrapped(columns), line{text: namesIndent + names}.wrapped(columns)...)
}

const namesIndent = "      "

// graphWidth is the columns for 60 rates.
const graphWidth = 12

func graph(rates []float32) string {
	if len(rates) == 0 {
		return ""
	}
	var bars []rune
	for part := range slices.Chunk(rates, 60/graphWidth) {
		bars = append(bars, '▁'+rune(7*slices.Max(part)/max(0.1, slices.Max(rates))))
	}
	return string(bars)
}

// markWidth is the columns that the mark at the start of a line takes.
const markWidth = len("x ")

// A room is the part of a line's width that no column has taken yet.
type room int

// upTo takes a width, or all that is left if that is less, and returns what it took.
func (r *room) upTo(width int) int {
	width = max(0, min(width, int(*r)))
	*r -= room(width)
	return width
}

// column takes a width and the space before it, and returns the width. If that does not fit, it takes nothing and returns 0.
func (r *room) column(width int) int {
	if width == 0 || width+1 > int(*r) {
		return 0
	}
	*r -= room(width + 1)
	return width
}

// optional returns a cell with the space before it, or nothing for a column of width 0.
func optional(text string, width int) string {
	if width == 0 {
		return ""
	}
	return " " + fit(text, width)
}
