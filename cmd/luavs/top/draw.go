package top

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/engine/outlook"
	"luavs/engine/status"
)

const helpText = `up down j k, page up and down, home end   move
enter, esc   open a virtual server, go back
/            find in names, addresses and reasons
t            trouble only
s            sort by condition, name, connections, new per second
g            group by policy
d m r        drain, maintenance, resume of the chosen server; asks for a reason
space        hold the picture still
q            end

x down   ! trouble   v draining   = maintenance   - standby   ? unknown or unchecked   . well`

// From sideFrom columns on, the journal stands beside a list of listWidth columns.
const sideFrom, listWidth = 140, 90

// The header shows so many problems and hints.
const maxProblems, maxHints = 3, 2

// draw returns s.height lines of s.width columns. paint gives a text a style.
func (s *screen) draw(paint func(style, text string) string) []string {
	cell := func(l line, columns int) string { return paint(l.style, fit(l.text, columns)) }
	var all []string
	add := func(lines ...line) {
		for _, l := range lines {
			all = append(all, cell(l, s.width))
		}
	}
	add(s.header()...)
	room := max(2, s.height-len(all)-1)
	if s.width >= sideFrom {
		side := fill(s.journal(true), room)
		for i, l := range fill(s.scrolled(s.list(listWidth), room), room) {
			all = append(all, cell(l, listWidth)+" | "+cell(side[i], s.width-listWidth-3))
		}
	} else {
		add(fill(slices.Concat(s.scrolled(s.list(s.width), room-room/3), []line{{}}, s.journal(false)), room)...)
	}
	all = all[:min(len(all), max(0, s.height-1))]
	add(s.footer())
	return all
}

func fill(lines []line, n int) []line { return append(lines, make([]line, n)...)[:n] }

func (s *screen) header() []line {
	o, state := s.view.Outlook, "live"
	if s.lost != nil {
		o.Condition, o.Title, o.Text, state = outlook.Bad, "No word from LuaVS", s.lost.Error(), "as it was at"
	} else if s.held {
		state = "held at"
	}
	right := fmt.Sprintf(" %.20s %s %s", s.view.Host, state, s.view.Now.Format(time.TimeOnly))
	title := marked("", string(o.Condition), fit(o.Title, max(30, s.width-2-len(right)))+right)
	title.style = cmp.Or(title.style, bold)
	t := o.Totals
	totals := fmt.Sprintf("  %s  %s  %.0f new/s", t.ProvenText(), outlook.Count(t.Connections, "connection"), t.Rate)
	all := []line{title, {text: "  " + o.Text}, {text: totals}}
	all = append(all, problemLines(o.Open)...)
	for _, hint := range o.Hints[:min(maxHints, len(o.Hints))] {
		all = append(all, line{text: "  " + hint})
	}
	for _, vip := range o.VIPs[:min(3, len(o.VIPs))] {
		all = append(all, line{text: "  " + vip})
	}
	if o.Share != "" {
		all = append(all, line{text: "  " + o.Share})
	}
	return append(all, line{})
}

// problemLines returns the first problems with what to do. Those of virtual servers are shown in their rows.
func problemLines(open []outlook.ProblemGroup) (all []line) {
	open = slices.DeleteFunc(slices.Clone(open), func(g outlook.ProblemGroup) bool { return g.Service != "" })
	for _, g := range open[:min(maxProblems, len(open))] {
		kind := "warn"
		if g.Severity == model.Critical {
			kind = "bad"
		}
		text := string(g.Name) + ": " + g.Evidence
		if of := cmp.Or(g.VIP, g.Policy); of != "" {
			text = string(g.Name) + " of " + of + ": " + g.Evidence
		}
		all = append(all, marked("  ", kind, text), line{text: "    " + outlook.Remedy(g.Problem)})
	}
	if len(open) > maxProblems {
		all = append(all, line{text: "  " + check.AndMore(len(open)-maxProblems) + "; see luavs status"})
	}
	return all
}

// serviceProblems returns a line for each problem of a virtual server. An older daemon sends only the text of one.
func serviceProblems(indent string, groups []outlook.ProblemGroup, only string) (all []line) {
	for _, g := range groups {
		all = append(all, marked(indent, "warn", g.Text))
	}
	if len(all) == 0 && only != "" {
		all = append(all, marked(indent, "warn", only))
	}
	return all
}

func (s *screen) footer() line {
	switch {
	case s.prompt != nil:
		text := []rune(s.prompt.question + ": " + s.prompt.text + "_")
		return line{text: string(text[max(0, len(text)-s.width):]), style: bold}
	case s.message != "":
		return line{text: s.message, style: bold}
	case s.opened() != nil:
		return line{text: "esc back  d drain  m maintenance  r resume  ? help  q end"}
	}
	text := "enter open  / find"
	if s.query.Find != "" {
		text += " [" + s.query.Find + "]"
	}
	return line{text: fmt.Sprintf("%s  t show [%s]  s sort [%s]  ? help  q end", text,
		map[bool]string{false: "all", true: "trouble"}[s.query.Trouble], cmp.Or(s.query.Sort, "condition"))}
}

// scrolled returns the heading of a list, and as many of its lines around the chosen one as there is room for.
func (s *screen) scrolled(lines []line, room int) []line {
	keys, at := s.choices()
	chosen := slices.IndexFunc(lines, func(l line) bool { return len(keys) > 0 && l.key == keys[at] })
	if chosen >= 0 {
		lines[chosen].style = reverse
	}
	skipped := max(0, min(chosen-room/2, len(lines)-room))
	return slices.Delete(lines, 1, 1+skipped)[:min(room, len(lines)-skipped)]
}

func (s *screen) list(columns int) (all []line) {
	if s.help {
		for text := range strings.SplitSeq(helpText, "\n") {
			all = append(all, line{text: text})
		}
		return all
	}
	if v := s.opened(); v != nil {
		return s.servers(v)
	}
	all = []line{{text: "  " + s.row(columns, "SERVICE", "ADDRESS", "UP", "CONNS", "NEW/S", "MB/S", "LAST 10 MIN"), style: bold}}
	for i, r := range s.view.Rows {
		if s.query.Sort == "policy" && (i == 0 || r.Policy != s.view.Rows[i-1].Policy) {
			all = append(all, line{text: r.Policy, style: bold})
		}
		all = append(all, s.service(r, columns)...)
	}
	if s.view.More > 0 {
		all = append(all, line{text: "  " + check.AndMore(s.view.More)})
	}
	return all
}

// row returns the cells that fit: the address goes first, then the graph.
func (s *screen) row(columns int, name, address, up, connections, rate, megabytes, graph string) string {
	text := fit(name, 20)
	if columns >= 80 {
		text += " " + fit(address, 22)
	}
	if text += fmt.Sprintf(" %7s %6s %6s", up, connections, rate); columns >= listWidth {
		text += fmt.Sprintf(" %7s", megabytes)
	}
	if s.graphs && columns >= 60 {
		text += " " + graph
	}
	return text
}

func (s *screen) service(r outlook.Row, columns int) []line {
	address := r.Service
	if r.Monitor {
		address = "only watched"
	}
	all := []line{marked("", string(r.Condition), s.row(columns, r.Name, address, fmt.Sprintf("%d/%d", r.Up, r.Servers),
		fmt.Sprint(r.Connections), fmt.Sprintf("%.0f", r.Rate), fmt.Sprintf("%.1f", r.ByteRate/1e6), graph(r.Traffic)))}
	all[0].key = r.Service
	all = append(all, serviceProblems("  ", r.Problems, r.Problem)...)
	for _, t := range r.Troubles {
		all = append(all, marked("  ", t.State.String(), t.Text(s.view.Now)+"; "+t.Did))
	}
	return all
}

func (s *screen) servers(v *status.ServiceStatus) []line {
	row := func(name, address, state string, weight, connections any) string {
		return fmt.Sprintf("%s %s %s %6v %6v", fit(name, 20), fit(address, 22), fit(state, 17), weight, connections)
	}
	all := []line{{text: "  " + row(v.Name, "ADDRESS", "STATE", "WEIGHT", "CONNS"), style: bold}}
	all = append(all, serviceProblems("", outlook.RowOf("", v).Problems, v.Problem)...)
	for _, srv := range v.Servers {
		kind := srv.StateText()
		if kind == "up" && srv.Unchecked {
			kind = "unknown"
		}
		l := marked("", kind, row(srv.Name, srv.Addr, srv.StateText()+" "+outlook.Age(s.view.Now.Sub(srv.StateSince())), srv.Serves, srv.Active))
		l.key = srv.Addr
		if all = append(all, l); srv.Mark != nil {
			all = append(all, line{text: "    " + cmp.Or(srv.Mark.By, "the policy") + ": " + srv.Reason})
		}
		if srv.Suspect != nil {
			all = append(all, line{text: "    " + srv.Suspect.Reason})
		}
		for _, c := range srv.Checks {
			all = append(all, line{text: fmt.Sprintf("    %s %s (%s)", c.Last, c.Reason, c.Label())})
		}
	}
	for _, m := range v.Members {
		if m.Guest {
			all = append(all, line{text: "> " + row("", m.Addr, "in rotation", m.Weight, m.Active)})
		}
	}
	return all
}

func (s *screen) journal(narrow bool) []line {
	const layout = "Monday 2 January"
	all, day := []line{{text: "WHAT HAPPENED", style: bold}}, s.view.Now.Format(layout)
	for _, e := range s.view.Events {
		if e.At.Format(layout) != day {
			day = e.At.Format(layout)
			all = append(all, line{text: day})
		}
		all = append(all, line{text: marked(e.At.Format("15:04 "), string(e.Kind), e.Text).text})
		if e.Did != "" && narrow {
			all = append(all, line{text: "        " + e.Did})
		} else if e.Did != "" {
			all[len(all)-1].text += "; " + e.Did
		}
	}
	return all
}
