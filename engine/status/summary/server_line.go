package summary

import (
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/model/reason"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
)

// A ServerLine is a real server or a sorry server in one line. The terminal and the dashboard only lay it out.
type ServerLine struct {
	Name string `json:"name"`
	Addr string `json:"addr"`

	// State is [status.ServerStatus.StateText], or "primary", "forced", "weight 0" or "failing" in place of "up", or
	// "closed" in place of "maintenance". A guest is "serving" or "draining".
	// Condition is empty for a server that neither works nor has failed, such as a standby.
	State     string           `json:"state"`
	Condition assess.Condition `json:"condition,omitempty"`
	Since     time.Time        `json:"since,omitzero"`

	// Serving is true if it is in rotation. Clients says whether it gets clients from this director: "yes", "no", or
	// "ready" on a backup. It is empty in a monitor.
	Serving bool   `json:"serving"`
	Clients string `json:"clients,omitempty"`

	// NoChecks is true if nothing confirms that it works.
	NoChecks bool `json:"no_checks,omitempty"`

	// Guest is true for a destination that is not among the real servers.
	Guest bool `json:"guest,omitempty"`

	// Recent is [status.MemberStatus.CountedConnections] while it is in rotation.
	Active uint32 `json:"active_connections"`
	Recent uint64 `json:"recent_connections"`

	// Note says why it has its state, and who has set that. It is empty if the server simply works.
	Note       string            `json:"note,omitempty"`
	AdminState *model.AdminState `json:"mark,omitempty"`
	Force      *status.Force     `json:"force,omitempty"`

	// OtherAdminStates lie beneath AdminState, as a drain does beneath a closure.
	OtherAdminStates []model.AdminState `json:"other_marks,omitempty"`

	// summary follows the name in a headline, as in "is down". It is empty if the server is not worth naming there.
	summary string

	// checked is the result of [stateByChecks], and unknown for a guest.
	checked model.State
}

// These are values of [ServerLine.State] and [ServerLine.Clients].
const (
	forcedState  = "forced"
	failingState = "failing"
	getsClients  = "yes"
)

// LinesOf returns a line for each of [status.ServiceStatus.AllServers], in that order, and then one for each other
// destination that has clients.
func LinesOf(s *status.ServiceStatus, now time.Time) []ServerLine {
	recent := map[string]uint64{}
	for _, m := range s.Members {
		if m.Weight > 0 && m.CountedConnections > 0 {
			recent[m.Addr] = m.CountedConnections
		}
	}
	notes := newNoteWriter(s, now)
	servers := s.AllServers()
	lines := make([]ServerLine, 0, len(servers))
	for i := range servers {
		l := lineOfServer(&servers[i])
		l.Note = notes.noteOn(&servers[i])
		lines = append(lines, l)
	}
	lines = append(lines, linesOfGuests(s, notes)...)
	for i := range lines {
		l := &lines[i]
		l.Serving = l.Serving && !s.Monitor
		l.Clients = clientsText(s, l)
		l.Recent = recent[l.Addr]
		if s.Closure != nil && l.Guest {
			l.Condition = assess.Hand // The sorry server serves on purpose.
		}
	}
	return lines
}

func lineOfServer(srv *status.ServerStatus) ServerLine {
	l := ServerLine{
		Name: srv.Name, Addr: srv.Addr, State: srv.StateText(), Condition: conditionOfServer(srv), Since: srv.StateSince(),
		Serving: srv.Serving, Active: srv.Active, AdminState: srv.AdminState, OtherAdminStates: srv.OtherAdminStates, Force: srv.Force,
		NoChecks: srv.NoChecks, checked: stateByChecks(srv),
	}
	switch {
	case srv.Force != nil && assess.IsUp(srv):
		l.State, l.summary = forcedState, "is forced up"
		if srv.Health == model.StateDown {
			l.summary += " although its checks fail"
		}
	case l.showsFutileForce():
		l.summary = "is down but forced up"
	case srv.IsWeightless():
		l.State, l.summary = "weight 0", "is at weight 0"
	case srv.State == model.StateMaintenance && hasRule(srv, reason.Closed):
		l.State = "closed"
	case l.Condition == assess.Well && hasRule(srv, reason.Isolated):
		// The server knows only since when it has been up.
		l.State, l.Condition, l.Since, l.summary = failingState, assess.Warn, time.Time{}, "is failing"
	case srv.State == model.StateMaintenance:
		l.summary = "is in maintenance"
	case l.Condition == assess.Well && srv.Primary:
		l.State = "primary"
	case l.Condition != assess.Well && l.Condition != "":
		l.summary = "is " + l.State
	}
	if srv.Removed {
		l.summary = "" // It is expected to stop.
	}
	return l
}

func hasRule(srv *status.ServerStatus, rule reason.Reason) bool {
	return slices.ContainsFunc(srv.Why, func(r status.Reason) bool { return r.Rule == rule.Rule })
}

// stateByChecks returns the state that a server would have without a force. It is unknown if nothing checks the server.
func stateByChecks(srv *status.ServerStatus) model.State {
	switch {
	case srv.Force != nil:
		return srv.Health
	case srv.Unchecked && assess.IsUp(srv):
		return model.StateUnknown
	}
	return srv.State
}

// showsFutileForce reports whether the note tells of a force on a dead server. An admin state takes its place there.
func (l *ServerLine) showsFutileForce() bool {
	return l.Force != nil && l.AdminState == nil && l.Condition == assess.Bad
}

func conditionOfServer(srv *status.ServerStatus) assess.Condition {
	hasBrokenCheck := srv.Unchecked && !srv.NoChecks
	isRising := srv.State == model.StateDown && srv.Starting
	switch {
	case srv.IsForcedButDead():
		return assess.Bad
	case srv.Force != nil && assess.IsUp(srv):
		return assess.Warn
	case srv.Standby, srv.State == model.StateUnknown, isRising:
		return ""
	case srv.State == model.StateDown:
		return assess.Bad
	case srv.State != model.StateUp, srv.IsWeightless():
		return assess.Hand
	case srv.Suspect != nil, srv.Degraded, hasBrokenCheck:
		return assess.Warn
	}
	return assess.Well
}

// linesOfGuests describes the destinations that are not among the servers: those in rotation, and those that are
// finishing their connections.
func linesOfGuests(s *status.ServiceStatus, notes noteWriter) (lines []ServerLine) {
	hasGuests := len(s.Draining) > 0 || slices.ContainsFunc(s.Members, func(m status.MemberStatus) bool { return m.Guest })
	if !hasGuests {
		return nil
	}
	hasLine := map[string]bool{}
	for _, srv := range s.AllServers() {
		hasLine[srv.Addr] = true
	}
	lacksServers := lacksOwnServers(s)
	for _, m := range s.Members {
		isIdle := m.Weight == 0 && m.Active == 0
		if !m.Guest || isIdle || hasLine[m.Addr] {
			continue
		}
		l := ServerLine{Addr: m.Addr, State: "serving", Serving: true, Guest: true, Active: m.Active}
		l.Name, l.Condition = describeGuest(s, m, lacksServers)
		if m.Weight == 0 {
			l.State, l.Condition, l.Serving = model.StateDraining.String(), assess.Hand, false
		}
		lines = append(lines, l)
		hasLine[m.Addr] = true
	}
	for _, d := range s.Draining {
		if !hasLine[d.Addr] {
			lines = append(lines, ServerLine{
				Name: d.Addr, Addr: d.Addr, State: model.StateDraining.String(), Condition: assess.Hand, Since: d.Since,
				Guest: true, Active: d.Active, Note: phrase.JoinNonEmpty("; ", d.Why, notes.drainText(d.Addr)),
			})
		}
	}
	return lines
}

// describeGuest calls a guest a sorry server only if it stands in for the real servers, since a policy can add any address.
func describeGuest(s *status.ServiceStatus, m status.MemberStatus, lacksServers bool) (name string, _ assess.Condition) {
	switch {
	case m.SorryPage:
		return "sorry page", assess.Warn
	case assess.IsFormerServer(s, m):
		return "former server", assess.Warn
	case lacksServers:
		return "sorry", assess.Warn
	}
	return "unlisted", ""
}

// lacksOwnServers reports whether no real server that is up gets clients. A virtual server may have none by design, so
// then only its quorum can tell.
func lacksOwnServers(s *status.ServiceStatus) bool {
	if len(s.Servers) == 0 {
		return s.Quorum == model.QuorumLost
	}
	return !slices.ContainsFunc(s.Servers, func(srv status.ServerStatus) bool { return srv.Serving && assess.IsUp(&srv) })
}

func clientsText(s *status.ServiceStatus, l *ServerLine) string {
	isBackup := s.BackupOf != ""
	switch {
	case s.Monitor:
		return ""
	case !l.Serving, isBackup && l.State == failingState:
		return "no"
	case isBackup:
		return "ready"
	}
	return getsClients
}

// problemsOfLines are the kinds that the state and the note of a [ServerLine] show in full.
var problemsOfLines = []problem.Name{problem.ServerForced, problem.ServerDegraded, problem.ServerSuspect}

// isInLines reports whether lines show a problem. A server that is on standby can be degraded without saying so.
func isInLines(p problem.Problem, lines []ServerLine) bool {
	showsFault := func(l ServerLine) bool {
		showsForce := p.Name == problem.ServerForced && l.showsFutileForce()
		showsTrouble := l.Condition == assess.Warn || showsForce
		return l.Addr == p.Addr && showsTrouble
	}
	return slices.Contains(problemsOfLines, p.Name) && slices.ContainsFunc(lines, showsFault)
}
