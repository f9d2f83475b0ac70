package top

import (
	"fmt"
	"slices"
	"time"

	"luavs/engine/health"
	"luavs/engine/outlook"
	"luavs/engine/status"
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
func layOutServers(v *status.ServiceStatus, now time.Time, columns int) serverLayout {
	name, address, state := widthOf(v.Name), 0, widthOf("STATE")
	for _, srv := range v.Servers {
		name, state = max(name, widthOf(srv.Name)), max(state, widthOf(stateText(srv, now)))
		if srv.Addr != srv.Name {
			address = max(address, widthOf(srv.Addr))
		}
	}
	for _, m := range v.Members {
		if m.Guest {
			name, state = max(name, widthOf(m.Addr)), max(state, widthOf(guestState))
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

func stateText(srv status.ServerStatus, now time.Time) string {
	return srv.StateText() + " " + outlook.Age(now.Sub(srv.StateSince()))
}

// An urgency orders real servers by how soon the operator should see them.
type urgency int

const (
	failed urgency = iota
	impaired
	notUp // drained, in maintenance, or without a check result
	healthy
)

func urgencyOf(srv status.ServerStatus) urgency {
	switch {
	case srv.Standby:
		return healthy
	case srv.State == health.StateDown:
		return failed
	case srv.State != health.StateUp:
		return notUp
	case srv.Suspect != nil, srv.Degraded, srv.Unchecked && !srv.NoChecks:
		return impaired
	}
	return healthy
}

// worstFirst returns the servers by urgency, and otherwise in the order of the policy.
func worstFirst(servers []status.ServerStatus) []status.ServerStatus {
	return slices.SortedStableFunc(slices.Values(servers), func(a, b status.ServerStatus) int { return int(urgencyOf(a) - urgencyOf(b)) })
}

// servers returns a heading and one line for each real server, with the details of the selected one.
func (s *screen) servers(v *status.ServiceStatus, columns int) []line {
	layout := layOutServers(v, s.view.Now, columns)
	all := []line{{text: "  " + layout.row(v.Name, "ADDRESS", "STATE", "WEIGHT", "CONNS", "REASON"), style: bold}}
	all = append(all, serviceProblems("", outlook.RowOf("", v).Problems, v.Problem, columns)...)
	_, selected := s.choices()
	for i, srv := range worstFirst(v.Servers) {
		kind := srv.StateText()
		if kind == "up" && srv.Unchecked {
			kind = "unknown"
		}
		l := marked("", kind, layout.row(srv.Name, srv.Addr, stateText(srv, s.view.Now), srv.Serves, srv.Active, srv.StateReason()))
		l.key = srv.Addr
		all = append(all, l)
		if i == selected {
			all = append(all, serverDetails(srv, columns)...)
		}
	}
	for _, m := range v.Members {
		if m.Guest {
			all = append(all, line{text: "> " + layout.row(m.Addr, "", guestState, m.Weight, m.Active, "")})
		}
	}
	return all
}

// serverDetails returns what the line of a server may leave out or cut off, and the latest results of its checks.
func serverDetails(srv status.ServerStatus, columns int) []line {
	state := srv.StateText()
	if srv.Mark != nil && srv.Mark.By != "" {
		state += " by " + srv.Mark.By
	}
	all := line{text: fmt.Sprintf("    %s %s: %s", srv.Addr, state, srv.StateReason())}.wrapped(columns)
	for _, c := range srv.Checks {
		all = append(all, line{text: fmt.Sprintf("    %s %s (%s)", c.Last, c.Reason, c.Label())}.wrapped(columns)...)
	}
	return all
}
