package cli

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"luavs/cmd/luavs/terminal"
	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
)

// conditionStyles lacks the empty condition, which is plain.
var conditionStyles = map[assess.Condition]terminal.Style{
	assess.Bad: terminal.Red, assess.Warn: terminal.Yellow, assess.Hand: terminal.Cyan, assess.Well: terminal.Green,
}

// printSpans prints a line of a terminal that is not wrapped.
func (p *page) printSpans(spans ...terminal.Span) {
	p.countLine(false)
	terminal.PrintSpans(p.out, p.hasColours, spans...)
}

// printTitled prints a sentence in a terminal, whose first words have the style of a condition.
func (p *page) printTitled(c assess.Condition, title, rest string) {
	style := cmp.Or(conditionStyles[c], terminal.Bold)
	title = terminal.Line(title)
	for _, line := range terminal.Wrap(terminal.Line(title+rest), p.columns) {
		words := strings.TrimLeft(line, " ")
		indent := line[:len(line)-len(words)]
		end := min(len(title), len(words))
		p.printSpans(terminal.Plain.Of(indent), style.Of(words[:end]), terminal.Plain.Of(words[end:]))
		title = strings.TrimLeft(title[end:], " ")
	}
}

// minNoteWidth is the least room in which a note is wrapped behind its cells.
const minNoteWidth = 20

// printCells prints cells, and then a note that wraps within the room that they leave. A note that would take more than
// two lines there goes below them.
func (p *page) printCells(note terminal.Span, cells ...terminal.Span) {
	indent := 0
	for _, c := range cells {
		indent += terminal.Width(c.Text)
	}
	text := terminal.Line(note.Text)
	room := p.columns - indent
	if text == "" || terminal.Width(text) <= room {
		p.printSpans(append(cells, note.Style.Of(text))...)
		return
	}
	parts := terminal.Wrap(text, room)
	isTooWide := func(part string) bool { return terminal.Width(part) > room }
	if room < minNoteWidth || len(parts) > 2 || slices.ContainsFunc(parts, isTooWide) {
		p.printSpans(cells...)
		indent, cells = len(partIndent), []terminal.Span{{Text: partIndent}}
		parts = terminal.Wrap(text, p.columns-indent)
	}
	for _, part := range parts {
		p.printSpans(append(cells, note.Style.Of(part))...)
		cells = []terminal.Span{{Text: strings.Repeat(" ", indent)}}
	}
}

// cellGap separates two columns.
const cellGap = "  "

// leftCell fills a text to the width of its column, and adds the gap before the next.
func leftCell(s terminal.Span, width int) terminal.Span {
	return s.Style.Of(s.Text + strings.Repeat(" ", max(0, width-terminal.Width(s.Text))) + cellGap)
}

// rightCell is [leftCell] for a figure.
func rightCell(s terminal.Span, width int) terminal.Span {
	return s.Style.Of(strings.Repeat(" ", max(0, width-terminal.Width(s.Text))) + s.Text + cellGap)
}

// ageWidth is that of the longest usual result of [ageOf].
const ageWidth = len("119m")

// ageOf returns how long ago t was in one unit, or "" if that is unknown.
func ageOf(t, now time.Time) string {
	if t.IsZero() {
		return ""
	}
	return phrase.Age(now.Sub(t))
}
