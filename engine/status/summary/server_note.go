package summary

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/reason"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
)

// A noteWriter words [ServerLine.Note] for the servers of one virtual server. It says less than "luavs why", and JSON,
// logs and alerts keep the full reasons.
type noteWriter struct {
	now           time.Time
	isServed      bool // by a healthy server
	weightsDiffer bool
	drains        map[string]status.DrainStatus
}

func newNoteWriter(s *status.ServiceStatus, now time.Time) noteWriter {
	w := noteWriter{now: now, isServed: slices.ContainsFunc(s.Servers, assess.IsKnownToServe), drains: map[string]status.DrainStatus{}}
	w.weightsDiffer = slices.ContainsFunc(s.Servers, func(srv status.ServerStatus) bool { return srv.Weight != s.Servers[0].Weight })
	for _, d := range s.Draining {
		w.drains[d.Addr] = d
	}
	return w
}

func (w noteWriter) noteOn(srv *status.ServerStatus) string {
	return phrase.JoinNonEmpty("; ", w.weightText(srv), withCheckedPorts(w.reasonText(srv), srv), w.drainText(srv.Addr))
}

// weightText leaves out a weight that all servers have, and one that the reason gives.
func (w noteWriter) weightText(srv *status.ServerStatus) string {
	switch {
	case !srv.Serving:
		return ""
	case srv.Serves != srv.Weight:
		return fmt.Sprintf("weight %d of %d", srv.Serves, srv.Weight)
	case w.weightsDiffer && srv.WeightOverride == nil:
		return fmt.Sprintf("weight %d", srv.Serves)
	}
	return ""
}

// reasonText is [status.ServerStatus.StateReason] with shorter reasons, and without a check that simply passes.
func (w noteWriter) reasonText(srv *status.ServerStatus) string {
	if len(srv.Why) == 0 {
		hasMoreToSay := srv.AdminState != nil || srv.NoChecks || srv.Removed || srv.WeightReason != ""
		if conditionOfServer(srv) == assess.Well && !hasMoreToSay {
			return ""
		}
		return w.adminStatesText(srv, srv.StateReason())
	}
	brief := status.ServerStatus{Removed: srv.Removed, Why: slices.Clone(srv.Why)}
	for i, r := range brief.Why {
		brief.Why[i].Text = w.ruleText(r, srv)
	}
	return brief.StateReason()
}

// ruleText returns what a rule does to a server, or "" if nobody would wonder about it.
func (w noteWriter) ruleText(r status.Reason, srv *status.ServerStatus) string {
	switch r.Rule {
	case reason.Drain.Rule, reason.Maintenance.Rule, reason.Closed.Rule, reason.Window.Rule, reason.ListedOut.Rule:
		return w.adminStatesText(srv, r.Text)
	case reason.Forced.Rule:
		return w.forceText(srv, r.Text)
	case reason.OtherRole.Rule:
		return roleText(srv, r.Text)
	case reason.FailOpen.Rule:
		return "kept by fail_open"
	case reason.FailOpenUnreached.Rule:
		return ""
	}
	if w.isServed && IsRefusal(r) {
		return ""
	}
	return r.Text
}

// adminStatesText says who keeps a server out, such as "by maria: new kernel". The reason is that of the admin state in
// effect.
func (w noteWriter) adminStatesText(srv *status.ServerStatus, reason string) string {
	if srv.AdminState == nil {
		return reason
	}
	text := authorText(authorOf(*srv.AdminState), srv.AdminState.Expires, w.now) + ": " + reason
	for _, m := range srv.OtherAdminStates {
		text += "; also " + authorText(authorOf(m), m.Expires, w.now) + ": " + m.WhyText()
	}
	return text
}

// authorOf names the person behind an admin state, and an owner that "luavs resume" has to be told.
func authorOf(m model.AdminState) string {
	switch {
	case m.By == "" && m.Owner.Kind() == model.OwnerClosure:
		return history.ByPolicy
	case m.By == "":
		return string(cmp.Or(m.Owner, model.OwnerPolicy))
	case m.Owner.Kind() == model.OwnerOperator && m.Owner.Name() != "":
		return m.By + " as " + string(m.Owner)
	}
	return m.By
}

func authorText(author string, expires, now time.Time) string {
	if expires.IsZero() {
		return "by " + author
	}
	return "by " + author + " for another " + phrase.Age(expires.Sub(now))
}

// forceText says who has forced a server, and what its checks would make of it. A force that has no effect, because the
// server is dead, keeps its full reason.
func (w noteWriter) forceText(srv *status.ServerStatus, reason string) string {
	if srv.Force == nil || !assess.IsUp(srv) {
		return reason
	}
	text := authorText(cmp.Or(srv.Force.By, "an operator"), srv.Force.Expires, w.now) + ": " + cmp.Or(srv.Force.Why, "no reason given")
	if srv.Health == model.StateUp {
		return text
	}
	text += "; its checks say " + srv.Health.String()
	if at := slices.IndexFunc(srv.Checks, hasFailed); at >= 0 {
		text += ": " + srv.Checks[at].Reason
	}
	return text
}

// roleText replaces a reason such as "role replica, want primary", which reads like an error.
func roleText(srv *status.ServerStatus, reason string) string {
	switch {
	case srv.Replica:
		return "healthy replica"
	case srv.Primary:
		return "healthy primary"
	}
	return reason
}

// drainText says what the connections of a draining server wait for, beyond those that its line counts.
func (w noteWriter) drainText(addr string) string {
	d := w.drains[addr]
	var sessions, deadline string
	if d.Sessions > 0 {
		sessions = textfmt.Count(int(d.Sessions), "sticky client")
	}
	if d.Active+d.Sessions > 0 && !d.Until.IsZero() {
		deadline = "cut off in " + phrase.Age(d.Until.Sub(w.now))
	}
	return phrase.JoinNonEmpty("; ", sessions, deadline)
}

func hasFailed(c status.CheckStatus) bool { return c.Outcome == check.Fail.String() }

// withCheckedPorts adds the port to each failure in a text, unless that is only the server's own. "Connection refused"
// would otherwise send the operator to a port that works.
func withCheckedPorts(text string, srv *status.ServerStatus) string {
	var done []string
	for _, c := range srv.Checks {
		isElsewhere := hasFailed(c) && c.Port != 0 && c.Reason != ""
		if isElsewhere && !slices.Contains(done, c.Reason) {
			text = strings.Replace(text, c.Reason, c.Reason+" ("+portsThatFailWith(c.Reason, srv)+")", 1)
			done = append(done, c.Reason)
		}
	}
	return text
}

// portsThatFailWith returns a text such as "port 8081", or "port 80, 8081".
func portsThatFailWith(reason string, srv *status.ServerStatus) string {
	own, _ := netip.ParseAddrPort(srv.Addr) // The daemon has printed it.
	var ports []string
	for _, c := range srv.Checks {
		if hasFailed(c) && c.Reason == reason {
			ports = append(ports, strconv.Itoa(int(cmp.Or(c.Port, own.Port()))))
		}
	}
	return "port " + strings.Join(phrase.Distinct(ports), ", ")
}
