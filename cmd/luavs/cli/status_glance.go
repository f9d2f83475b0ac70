package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"luavs/cmd/luavs/terminal"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/summary"
	"luavs/internal/textfmt"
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

// A serverTable has all virtual servers of a status in a terminal. Its columns do not depend on their state.
type serverTable struct {
	w   *page
	now time.Time

	nameWidth, stateWidth int

	// omitsAddresses is true if the names of the servers need the room.
	omitsAddresses bool

	hasHeadings bool
}

// rowCells are the cells of one line, without their padding.
type rowCells struct {
	name, address, state, age, clients, active, note terminal.Span
}

const (
	clientsHeading = "CLIENTS"
	activeHeading  = "ACTIVE"

	// figuresWidth is that of the columns between the state and the note, with all gaps.
	figuresWidth = ageWidth + len(clientsHeading) + len(activeHeading) + 5*len(cellGap)

	// repeatedNote replaces a long note that the row above has too.
	repeatedNote = "as above"

	// minNameWidth holds even in a terminal that is too narrow for the table.
	minNameWidth = 12

	// longPool is from how many servers on the worst come first.
	longPool = 10
)

func newServerTable(w *page, services []*status.ServiceStatus, now time.Time) *serverTable {
	t := &serverTable{w: w, now: now, stateWidth: len("drained")}
	withAddresses, withoutAddresses := len("SERVER"), len("SERVER")
	for _, s := range services {
		name, address := serviceLabel(s)
		withoutAddresses = max(withoutAddresses, terminal.Width(name)+terminal.Width(address))
		t.stateWidth = max(t.stateWidth, len(upText(len(s.Servers), len(s.Servers))))
		for _, l := range summary.LinesOf(s, now) {
			name, address := t.serverLabel(s, l)
			withAddresses = max(withAddresses, terminal.Width(name)+terminal.Width(address))
			withoutAddresses = max(withoutAddresses, terminal.Width(name))
			t.stateWidth = max(t.stateWidth, len(l.State))
		}
	}
	room := w.columns - t.stateWidth - figuresWidth
	t.nameWidth = max(withAddresses, withoutAddresses)
	isCramped := t.nameWidth > room-minNoteWidth
	if isCramped && withoutAddresses < withAddresses && !w.showsDetails {
		t.nameWidth, t.omitsAddresses = withoutAddresses, true
	}
	t.nameWidth = min(t.nameWidth, max(room, minNameWidth))
	return t
}

func upText(up, servers int) string { return fmt.Sprintf("%d/%d up", up, servers) }

// serviceLabel returns the name of a virtual server, and what follows it in the first column.
func serviceLabel(s *status.ServiceStatus) (name, address string) {
	address = textfmt.Printable(strings.TrimPrefix(s.Service, "tcp "), maxColumn)
	switch {
	case s.Monitor:
		address = "monitor"
	case s.Name == s.Service:
		return address, ""
	}
	return textfmt.Printable(s.Name, maxColumn), " " + address
}

// serverLabel is [serviceLabel] for a real server. It leaves out the port if that is the virtual server's.
func (t *serverTable) serverLabel(s *status.ServiceStatus, l summary.ServerLine) (name, address string) {
	name = "  " + textfmt.Printable(t.w.domain.Trim(cmp.Or(l.Name, l.Addr)), maxColumn)
	isNamed := l.Name != "" && l.Name != l.Addr
	needsAddress := l.Guest || !t.omitsAddresses
	if !isNamed || !needsAddress {
		return name, ""
	}
	address = l.Addr
	if port := strings.LastIndexByte(address, ':'); port > 0 && strings.HasSuffix(s.Service, address[port:]) {
		address = strings.Trim(address[:port], "[]")
	}
	return name, " " + textfmt.Printable(address, maxColumn)
}

// print prints a virtual server and its servers.
func (t *serverTable) print(s status.ServiceStatus, r summary.ServiceSummary) {
	if !t.hasHeadings || t.w.showsDetails {
		t.printHeadings()
	}
	t.printRow(t.serviceRow(&s, r))
	if s.Leaving {
		return
	}
	if len(s.Servers) >= longPool {
		s.Servers = summary.WorstFirst(s.Servers)
	}
	servers := s.AllServers()
	noteAbove := ""
	for i, l := range summary.LinesOf(&s, t.now) {
		hasNews := l.Note != "" || t.w.showsDetails
		if i < len(servers) && hasNews {
			l.Note += votesText(servers[i]) + failedChecksText(servers[i])
		}
		row := t.serverRow(&s, l)
		if l.Note == noteAbove && !t.fitsBeside(l.Note) {
			row.note.Text = repeatedNote
		}
		noteAbove = l.Note
		if i < len(servers) && t.w.showsDetails {
			row.note.Text = withOtherFigures(row.note.Text, &s, &servers[i])
		}
		t.printRow(row)
	}
}

// withOtherFigures adds to a note the figures of a server that have a column only in a pipe, unless they are zero.
func withOtherFigures(note string, s *status.ServiceStatus, srv *status.ServerStatus) string {
	if srv.Inactive > 0 {
		note += fmt.Sprintf("; %d inactive", srv.Inactive)
	}
	if t := srv.Stats; s.ServedAt != "" && t.Connections > 0 {
		connections := textfmt.Count(int(t.Connections), "connection")
		note += fmt.Sprintf("; %s, %s in, %s out", connections, byteSize(t.InBytes), byteSize(t.OutBytes))
	}
	return strings.TrimPrefix(note, "; ")
}

func (t *serverTable) fitsBeside(note string) bool {
	return terminal.Width(note) <= max(len(repeatedNote), t.w.columns-t.nameWidth-t.stateWidth-figuresWidth)
}

func (t *serverTable) printHeadings() {
	heading := terminal.Faint.Of
	t.printRow(rowCells{
		name: heading("SERVER"), state: heading("STATE"), age: heading("FOR"), clients: heading(clientsHeading), active: heading(activeHeading),
	})
	t.hasHeadings = true
}

func (t *serverTable) serviceRow(s *status.ServiceStatus, r summary.ServiceSummary) rowCells {
	name, address := serviceLabel(s)
	row := rowCells{
		name: terminal.Bold.Of(name), address: terminal.Faint.Of(address), state: terminal.Bold.Of(upText(r.Up, r.Servers)),
		note: serviceNote(s, r),
	}
	switch outage := slices.IndexFunc(r.Open, isOutage); {
	case s.Closure != nil:
		row.age.Text = ageOf(s.Closure.Since, t.now)
	case outage >= 0:
		row.age.Text = ageOf(r.Open[outage].Since, t.now)
	}
	if !s.Monitor {
		row.active.Text = strconv.Itoa(r.Connections)
	}
	return row
}

func isOutage(p problem.Problem) bool { return p.Name == problem.ServiceAffected }

// serviceNote says what its clients get if that is not the usual, and otherwise how many arrive.
func serviceNote(s *status.ServiceStatus, r summary.ServiceSummary) terminal.Span {
	style := conditionStyles[r.Condition]
	switch {
	case s.Leaving:
		return terminal.Cyan.Of("will be deleted once its connections have drained")
	case s.Closure != nil && r.Condition != assess.Bad:
		return terminal.Cyan.Of("closed")
	case s.FailingOpen:
		return style.Of("failing open")
	case r.Condition == assess.Bad && !s.Monitor:
		return style.Of(strings.TrimPrefix(strings.TrimPrefix(r.Summary, "is "), "has "))
	case !s.Settled:
		return terminal.Plain.Of("waiting for first check results")
	case s.Quorum == model.QuorumLost:
		return terminal.Yellow.Of("too few servers up")
	case s.Rate() > 0:
		return terminal.Faint.Of(fmt.Sprintf("%g new/s", s.Rate()))
	}
	return terminal.Span{}
}

func (t *serverTable) serverRow(s *status.ServiceStatus, l summary.ServerLine) rowCells {
	name, address := t.serverLabel(s, l)
	row := rowCells{
		name: terminal.Plain.Of(name), address: terminal.Faint.Of(address), state: conditionStyles[l.Condition].Of(l.State),
		age: terminal.Plain.Of(ageOf(l.Since, t.now)), clients: terminal.Faint.Of(l.Clients), note: terminal.Plain.Of(l.Note),
	}
	if l.Serving {
		row.clients.Style = terminal.Green
	}
	if !s.Monitor {
		row.active.Text = strconv.Itoa(int(l.Active))
	}
	return row
}

// printRow gives a name that is too wide for its column a line of its own.
func (t *serverTable) printRow(r rowCells) {
	if terminal.Width(r.name.Text)+terminal.Width(r.address.Text) > t.nameWidth {
		t.w.printSpans(r.name, r.address)
		r.name.Text, r.address.Text = "", ""
	}
	t.w.printCells(r.note,
		r.name, leftCell(r.address, t.nameWidth-terminal.Width(r.name.Text)),
		leftCell(r.state, t.stateWidth),
		rightCell(r.age, ageWidth),
		leftCell(r.clients, len(clientsHeading)),
		rightCell(r.active, len(activeHeading)))
}
