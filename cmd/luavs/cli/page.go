package cli

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
	"luavs/engine/status/summary"
)

// A page is the output of status, why or events. In a terminal, it wraps lines between words, has colours, names
// peers, and servers lose the domain that they share. In a pipe, each record stays on one line with its addresses and
// full names, so that scripts can search for them.
type page struct {
	out     io.Writer
	columns int // It is 0 for a pipe.
	domain  phrase.Domain
	peers   model.PeerNames
	partial string // This line has not ended yet.

	hasColours   bool
	showsDetails bool   // as with --all
	glance       glance // of the status

	// A terminal has got so many lines, and the last of them is empty.
	lines      int
	isAfterGap bool
}

func newPage(ctx context.Context, out io.Writer, client *api.Client) *page {
	p := pageWithoutDomain(out)
	if p.isTerminal() {
		p.askForNames(ctx, client)
	}
	return p
}

// pageWithoutDomain is for a caller that learns the domain anyway, since that costs the daemon a pass over all servers.
func pageWithoutDomain(out io.Writer) *page {
	p := &page{out: out, hasColours: terminal.HasColours()}
	p.columns, _ = terminal.Size()
	return p
}

func (p *page) isTerminal() bool { return p.columns > 0 }

// details returns where the lines go that a terminal shows only with --all, because its table has the same facts or
// because they are internals. A pipe gets them all.
func (p *page) details() io.Writer {
	if p.isTerminal() && !p.showsDetails {
		return io.Discard
	}
	return p
}

func (p *page) countLine(isEmpty bool) {
	p.lines++
	p.isAfterGap = isEmpty
}

// endParagraph prints an empty line in a terminal, unless there is one already.
func (p *page) endParagraph() {
	if p.isTerminal() && !p.isAfterGap {
		fmt.Fprintln(p)
	}
}

// askForNames is learnNames for the summary of a daemon. After an error, the page shows addresses and full names.
func (p *page) askForNames(ctx context.Context, client *api.Client) {
	v, _ := client.View(ctx, summary.Query{Limit: 1})
	p.learnNames(v.Summary)
}

// learnNames gives a terminal the domain of the servers and the names of the peers.
func (p *page) learnNames(o summary.Summary) {
	if p.isTerminal() {
		p.domain, p.peers = o.Domain, o.PeerNames
	}
}

func (p *page) Write(text []byte) (int, error) {
	if !p.isTerminal() {
		return p.out.Write(text)
	}
	lines := strings.Split(p.partial+string(text), "\n")
	last := len(lines) - 1
	p.partial = lines[last]
	for _, line := range lines[:last] {
		for _, part := range terminal.Wrap(line, p.columns) {
			p.countLine(part == "")
			_, err := fmt.Fprintln(p.out, part)
			if err != nil {
				return 0, err
			}
		}
	}
	return len(text), nil
}

// unwrapped returns a writer for lines that must stay whole.
func (p *page) unwrapped() io.Writer { return unwrappedPage{p} }

type unwrappedPage struct{ *page }

func (p unwrappedPage) Write(text []byte) (int, error) {
	for line := range bytes.Lines(text) {
		p.countLine(len(line) == 1)
	}
	return p.out.Write(text)
}

// fits reports whether no line of a text would be wrapped.
func (p *page) fits(text string) bool {
	isTooWide := func(line string) bool { return terminal.Width(line) > p.columns }
	return !p.isTerminal() || !slices.ContainsFunc(strings.Split(text, "\n"), isTooWide)
}

// partIndent sets the names of servers off from the continuation of a wrapped line.
const partIndent = "    "

// printParts prints what has happened, and then to whom: on the same line if that fits.
func (p *page) printParts(indent, what, who string) {
	line := indent + withNames(what, who)
	if who == "" || p.fits(line) {
		terminal.Fprintln(p, line)
		return
	}
	terminal.Fprintf(p, "%s%s\n%s%s\n", indent, what, indent+partIndent, who)
}

func withNames(what, who string) string {
	if who == "" {
		return what
	}
	return what + " (" + who + ")"
}

// shorten returns a virtual server with the names that the page shows, and leaves the original unchanged.
func (p *page) shorten(s status.ServiceStatus) status.ServiceStatus {
	if p.domain == "" {
		return s
	}
	s.Open = p.domain.TrimProblems(s.Open)
	s.Servers = slices.Clone(s.Servers)
	for i := range s.Servers {
		s.Servers[i].Name = p.domain.Trim(s.Servers[i].Name)
	}
	return s
}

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
