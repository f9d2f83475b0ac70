package cli

import (
	"strings"
	"time"

	"luavs/cmd/luavs/terminal"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/summary"
)

// A glance is what the status shows in a terminal in place of some lines of a pipe. The zero glance replaces nothing.
type glance struct {
	table *serverTable

	// pair has the lines of the directors, and inLines the problems that they or the table show. Both are empty with --all.
	pair    []summary.DirectorLine
	inLines map[problemPlace]bool
}

// A problemPlace is a kind of problem in one virtual server, or in the director.
type problemPlace struct {
	name    problem.Name
	service string
}

// glanceAt lays out some virtual servers for a terminal. The view has at least the rows of those that have problems.
func glanceAt(w *page, v summary.View, services []*status.ServiceStatus) glance {
	g := glance{table: newServerTable(w, services, v.Now)}
	if w.showsDetails {
		return g
	}
	g.pair, g.inLines = v.Summary.DirectorLines(), map[problemPlace]bool{}
	g.addProblems(v.Summary.Open)
	for _, r := range v.Rows {
		g.addProblems(r.Problems)
	}
	return g
}

func (g glance) addProblems(all []summary.ProblemGroup) {
	for _, p := range all {
		if p.InLines {
			g.inLines[problemPlace{p.Name, p.Service}] = true
		}
	}
}

// shows reports whether a problem needs no lines of its own.
func (g glance) shows(p problem.Problem) bool { return g.inLines[problemPlace{p.Name, p.Service}] }

// printVerdict prints the first line of the status.
func printVerdict(w *page, o summary.Summary) {
	if !w.isTerminal() {
		terminal.Fprintln(w, o.String())
		return
	}
	h := o.Headline
	w.printTitled(h.Condition, h.Title+".", " "+h.Text)
}

// printPair prints a line for this director, and one for each peer.
func printPair(w *page, pair []summary.DirectorLine, now time.Time) {
	var names []string
	nameWidth := 0
	for i, d := range pair {
		name := terminal.Line(d.Name)
		if i == 0 {
			name += " (here)"
		}
		names = append(names, name)
		nameWidth = max(nameWidth, terminal.Width(name))
	}
	for i, d := range pair {
		role := terminal.Plain.Of(d.Role)
		if d.Role == vrrp.Master {
			role = terminal.Bold.Of(strings.ToUpper(d.Role))
		}
		w.printCells(conditionStyles[d.Condition].Of(w.peers.In(d.Note)),
			leftCell(terminal.Bold.Of(names[i]), nameWidth),
			leftCell(role, len("unknown")),
			rightCell(terminal.Plain.Of(ageOf(d.Since, now)), ageWidth))
	}
}
