package top

import (
	"cmp"
	"fmt"
	"time"

	"luavs/cmd/luavs/terminal"
	"luavs/engine/status"
	"luavs/engine/status/phrase"
	"luavs/engine/status/summary"
)

// A serverLayout is the widths of the columns in the list of real servers. A column of width 0 is left out.
type serverLayout struct {
	name, address, state int
}

const (
	serverFiguresWidth = len(" WEIGHT  CONNS")
	minReasonWidth     = len("  connection refused")
)

// layOutServers gives the names all the width that they need. Addresses are shown if that leaves room for the reasons.
func layOutServers(v *status.ServiceStatus, servers []summary.ServerLine, domain phrase.Domain, now time.Time, columns int) serverLayout {
	name, address, state := terminal.Width(v.Name), 0, terminal.Width("STATE")
	for _, srv := range servers {
		name, state = max(name, terminal.Width(domain.Trim(srv.Name))), max(state, terminal.Width(stateText(srv, now)))
		if srv.Addr != srv.Name {
			address = max(address, terminal.Width(srv.Addr))
		}
	}
	for _, m := range v.Members {
		if m.Guest {
			name, state = max(name, terminal.Width(m.Addr)), max(state, terminal.Width(guestState))
		}
	}
	left := room(columns - markWidth - serverFiguresWidth)
	l := serverLayout{state: left.column(state)}
	l.name = left.upTo(name)
	left.upTo(minReasonWidth)
	l.address = left.column(address)
	return l
}

func (l serverLayout) row(name, address, state string, weight, connections any, reason string) string {
	figures := fmt.Sprintf(" %6v %6v", weight, connections)
	return fit(name, l.name) + optional(address, l.address) + optional(state, l.state) + figures + "  " + reason
}

// guestState stands for the state of a destination that is not among the real servers, such as a sorry server.
const guestState = "in rotation"

func stateText(l summary.ServerLine, now time.Time) string {
	if l.Since.IsZero() {
		return l.State
	}
	return l.State + " " + phrase.Age(now.Sub(l.Since))
}

// servers returns a heading and one line for each real server, with the details of the selected one.
func (s *screen) servers(v *status.ServiceStatus, columns int) []line {
	domain := s.view.Summary.Domain
	sorted := *v
	sorted.Servers = summary.WorstFirst(v.Servers)
	words := summary.LinesOf(&sorted, s.view.Now)
	layout := layOutServers(v, words[:len(v.Servers)], domain, s.view.Now, columns)
	all := []line{{text: "  " + layout.row(v.Name, "ADDRESS", "STATE", "WEIGHT", "CONNS", "REASON"), style: bold}}
	all = append(all, serviceProblems("", summary.OfService("", v).Problems, columns)...)
	_, selected := s.choices()
	lastReason := ""
	for i, srv := range sorted.Servers {
		reason := cmp.Or(words[i].Note, srv.Reason)
		kind := srv.StateText()
		if kind == "up" && srv.Unchecked {
			kind = "unknown"
		}
		if srv.IsWeightless() {
			kind = "drained"
		}
		l := marked("", kind, layout.row(domain.Trim(srv.Name), srv.Addr, stateText(words[i], s.view.Now), srv.Serves, srv.Active, reason))
		l.key = srv.Addr
		all = append(all, l)
		hidesReason := terminal.Width(l.text) > columns && reason != lastReason
		if i == selected {
			all = append(all, serverDetails(srv, words[i].State+": "+reason, columns)...)
		} else if hidesReason && kind != "up" {
			all = append(all, line{text: "    " + reason}.wrapped(columns)...)
		}
		lastReason = reason
	}
	removed := map[string]string{}
	for _, l := range words[len(v.Servers):][:len(v.Removed)] {
		removed[l.Addr] = l.State + ", " + l.Note
	}
	for _, m := range v.Members {
		if m.Guest {
			all = append(all, line{text: "> " + layout.row(m.Addr, "", guestState, m.Weight, m.Active, removed[m.Addr])})
		}
	}
	return all
}

// serverDetails returns what the line of a server may leave out or cut off, and the latest results of its checks.
func serverDetails(srv status.ServerStatus, stateAndReason string, columns int) []line {
	all := line{text: "    " + srv.Addr + " " + stateAndReason}.wrapped(columns)
	for _, c := range srv.Checks {
		c = summary.WithoutRoleFailure(c, srv)
		all = append(all, line{text: fmt.Sprintf("    %s %s (%s)", c.Last, c.Reason, c.Label())}.wrapped(columns)...)
	}
	return all
}
