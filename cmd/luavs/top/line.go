package top

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/width"
)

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
	case "warn", "suspect", "degraded", "unchecked", "refused", "rejected", "failed", "drift", "left", "abstains":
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
		if columnsOf(r) > columns {
			break
		}
		b.WriteRune(r)
		columns -= columnsOf(r)
	}
	return b.String() + strings.Repeat(" ", max(0, columns))
}

// shorten cuts a text that is too wide after a word, and marks the cut. It leaves a single long word to [fit].
func shorten(text string, columns int) string {
	const ellipsis = "..."
	if widthOf(strings.TrimRight(text, " ")) <= columns {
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

// wrapped breaks a line between words, so that the reason at its end stays visible after long names.
func (l line) wrapped(columns int) []line {
	text := strings.TrimLeft(l.text, " ")
	indent := l.text[:len(l.text)-len(text)]
	words := strings.Split(text, " ")
	all := []line{{text: indent + words[0], style: l.style}}
	for _, word := range words[1:] {
		last := &all[len(all)-1]
		if len(all) == maxWrapped || widthOf(last.text+" "+word) <= columns {
			last.text += " " + word
		} else {
			all = append(all, line{text: indent + "  " + word, style: l.style})
		}
	}
	return all
}

// widthOf returns how many columns a text takes.
func widthOf(text string) (columns int) {
	for _, r := range text {
		columns += columnsOf(r)
	}
	return columns
}

func columnsOf(r rune) int {
	if kind := width.LookupRune(r).Kind(); kind == width.EastAsianWide || kind == width.EastAsianFullwidth {
		return 2
	}
	if unicode.In(r, unicode.Mn, unicode.Me) {
		return 0
	}
	return 1
}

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
