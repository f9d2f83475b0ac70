package cli

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/model"
	"luavs/engine/status"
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
