package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"luavs/cmd/luavs/internal/terminal"
	"luavs/engine/admin"
	"luavs/engine/outlook"
	"luavs/engine/status"
)

// A page is the output of status, why or events. In a terminal, it wraps lines between words, and servers lose the domain
// that they share. In a pipe, each record stays on one line with its full names, so that scripts can search for them.
type page struct {
	out     io.Writer
	columns int // It is 0 for a pipe.
	domain  outlook.Domain
	partial string // This line has not ended yet.
}

func newPage(ctx context.Context, out io.Writer, client *admin.Client) *page {
	p := &page{out: out}
	p.columns, _ = terminal.Size()
	if p.columns > 0 {
		p.domain = domainOf(ctx, client)
	}
	return p
}

// domainOf returns the domain of a daemon's servers. After an error it is empty, which only makes names longer.
func domainOf(ctx context.Context, client *admin.Client) outlook.Domain {
	v, _ := client.View(ctx, outlook.Query{Limit: 1})
	return v.Outlook.Domain
}

func (p *page) Write(text []byte) (int, error) {
	if p.columns == 0 {
		return p.out.Write(text)
	}
	lines := strings.Split(p.partial+string(text), "\n")
	last := len(lines) - 1
	p.partial = lines[last]
	for _, line := range lines[:last] {
		_, err := fmt.Fprintln(p.out, strings.Join(terminal.Wrap(line, p.columns), "\n"))
		if err != nil {
			return 0, err
		}
	}
	return len(text), nil
}

// fits reports whether no line of a text would be wrapped.
func (p *page) fits(text string) bool {
	isTooWide := func(line string) bool { return terminal.Width(line) > p.columns }
	return p.columns == 0 || !slices.ContainsFunc(strings.Split(text, "\n"), isTooWide)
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

// shorten returns a copy of a virtual server with the names that the page shows.
func (p *page) shorten(s status.ServiceStatus) status.ServiceStatus {
	s.Open = p.domain.TrimProblems(s.Open)
	s.Servers = slices.Clone(s.Servers)
	for i := range s.Servers {
		s.Servers[i].Name = p.domain.Trim(s.Servers[i].Name)
	}
	return s
}

// A groupedList takes the place of a table that is too wide. It says once what several rows have in common, above them.
type groupedList struct {
	headings []string
	rows     map[string][]string
}

func (l *groupedList) add(heading, row string) {
	if l.rows == nil {
		l.rows = map[string][]string{}
	}
	if l.rows[heading] == nil {
		l.headings = append(l.headings, heading)
	}
	l.rows[heading] = append(l.rows[heading], row)
}

func (l *groupedList) print(w io.Writer) {
	for _, heading := range l.headings {
		terminal.Fprintf(w, "  %s %s\n", count(len(l.rows[heading]), "server"), heading)
		for _, row := range l.rows[heading] {
			terminal.Fprintf(w, "  %s%s\n", partIndent, row)
		}
	}
}
