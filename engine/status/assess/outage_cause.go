package assess

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
)

// maxOutageCauses is the length in bytes beyond which the causes of an outage leave out host names, because the
// summary of an alert has little room.
const maxOutageCauses = 350

// outageEvidence returns how many servers are up, and why the others are not. It has no ages, so that it stays true in
// a message that is read later.
func (a *Service) outageEvidence(s *status.ServiceStatus) string {
	if s.Closure != nil {
		return overdueEvidence(s)
	}
	passing := passingText(s)
	if isPlanned(s) {
		passing = "planned work leaves " + passing
	}
	causes := a.outageCauses(s, phrase.WithHosts)
	if len(strings.Join(causes, "; ")) > maxOutageCauses {
		causes = a.outageCauses(s, phrase.WithCauses)
	}
	return strings.Join(slices.Insert(causes, 0, passing), "; ")
}

// mainTroubles returns those that the evidence of an outage has room for.
func (a *Service) mainTroubles() []Trouble {
	return a.Troubles[:min(len(a.Troubles), phrase.MaxReasons)]
}

func (a *Service) outageCauses(s *status.ServiceStatus, level phrase.Detail) (parts []string) {
	// This comes first, so that a message that is cut short still has the whole command.
	if text := postponedFailuresText(s); text != "" {
		parts = append(parts, text)
	}
	for _, t := range a.mainTroubles() {
		parts = append(parts, t.Group().Text(level))
	}
	if unreported := unreportedServers(s); unreported.Count > 0 {
		parts = append(parts, unreported.Text(level))
	}
	switch {
	case mayOnlyBeSlow(s):
		parts = append(parts, problem.RaiseTimeoutAdvice)
	case hasLateRoleCheck(s):
		parts = append(parts, "a role check takes several round trips, so raise its timeout if the server is distant")
	}
	if s.Reason != "" {
		parts = append(parts, phrase.PolicyText(s.Reason))
	}
	parts = append(parts, idleTexts(s, level)...)
	if s.Problem != "" {
		parts = append(parts, s.Problem)
	}
	for _, src := range s.Sources {
		if src.Problem != "" {
			parts = append(parts, src.Source+": "+src.Problem)
		}
	}
	return parts
}

// unreportedServers returns the servers that are not up yet, and lack the first report to a check.ttl. They have not
// failed, so they are not among the troubles.
func unreportedServers(s *status.ServiceStatus) phrase.ServerGroup {
	g := phrase.ServerGroup{State: "waiting for a first report to check.ttl"}
	if s.View == nil {
		return g
	}
	awaitsReport := func(c model.CheckView) bool { return c.AwaitsReport }
	for _, srv := range s.View.Servers {
		if slices.ContainsFunc(srv.Checks, awaitsReport) && s.View.Assess(srv.Destination.Addr).Starting {
			g.Names = append(g.Names, srv.Name)
		}
	}
	const maxNamed = 3
	g.Count = len(g.Names)
	g.Names = g.Names[:min(g.Count, maxNamed)]
	return g
}

// mayOnlyBeSlow reports whether servers have failed, and each is out of rotation for nothing but late responses.
func mayOnlyBeSlow(s *status.ServiceStatus) bool {
	if s.View == nil {
		return false
	}
	isLate := func(c model.CheckView) bool { return c.Last.IsLate() }
	failsOtherwise := func(c model.CheckView) bool { return c.Last.Outcome == check.Fail && !isLate(c) }
	isAnyLate := false
	for _, srv := range s.View.Servers {
		a := s.View.Assess(srv.Destination.Addr)
		if !a.Failed || a.KeptOut {
			continue
		}
		if a.Serving || slices.ContainsFunc(srv.Checks, failsOtherwise) {
			return false
		}
		isAnyLate = isAnyLate || slices.ContainsFunc(srv.Checks, isLate)
	}
	return isAnyLate
}

// hasLateRoleCheck reports whether a failed server may be a healthy database that is only too far away. One is enough,
// because the others have usually failed for a reason of their own when it is promoted.
func hasLateRoleCheck(s *status.ServiceStatus) bool {
	isLate := func(c model.CheckView) bool { return c.Role != model.NoRole && c.Last.IsLate() }
	return s.View != nil && slices.ContainsFunc(s.View.Servers, func(srv *model.ServerView) bool {
		return srv.WhyDown == model.CheckFailed && slices.ContainsFunc(srv.Checks, isLate)
	})
}

// maxCommandAddresses is how many bytes of addresses a command in an alert may have.
const maxCommandAddresses = 200

// postponedFailuresText says how to end an outage that max_change prolongs. It returns "" if there is no such outage, or
// if no other server would be left.
func postponedFailuresText(s *status.ServiceStatus) string {
	hasFailed := map[string]bool{}
	for _, srv := range s.AllServers() {
		hasFailed[srv.Addr] = srv.Failed
	}
	var failed []string
	for _, addr := range s.Postponed {
		if hasFailed[addr] {
			failed = append(failed, textfmt.ShellWord(addr))
		}
	}
	canTakeOver := func(m status.MemberStatus) bool { return m.Weight > 0 && !hasFailed[m.Addr] }
	if len(failed) == 0 || !slices.ContainsFunc(s.Members, canTakeOver) {
		return ""
	}

	text := "max_change keeps " + textfmt.Count(len(failed), "failed server") + " in rotation; to end that now, "
	addresses := strings.Join(failed, " ")
	if len(addresses) > maxCommandAddresses {
		return text + "raise max_change and run: luavs reload"
	}
	// A failed server stays out by itself, so the drain may expire, and nobody has to remember it.
	return text + "run: luavs drain " + addresses + " --service " + textfmt.ShellWord(s.Service) + " --for 1m"
}

// passingText says how many servers are up. Unlike [Totals], it leaves out a standby that fails its checks, such as a
// replica behind a write VIP, because that server cannot end the outage.
func passingText(s *status.ServiceStatus) string {
	t := Totals{Servers: len(s.Servers)}
	for _, srv := range s.Servers {
		if IsUp(&srv) {
			t.Up++
		}
	}
	return t.UpText()
}

// isPlanned reports whether servers are out, and somebody has taken out each of them on purpose.
func isPlanned(s *status.ServiceStatus) bool {
	planned := false
	for _, srv := range s.Servers {
		switch {
		case srv.AdminState != nil && isPlannedWork(srv.AdminState.Owner):
			planned = true
		case !IsUp(&srv) && !srv.Standby:
			return false
		}
	}
	return planned
}

// isPlannedWork reports whether people have decided on the admin states of an owner. Those of a policy, a remedy, a
// source or a stopped roll may be the reaction to a failure.
func isPlannedWork(o model.Owner) bool {
	if o.Kind() == model.OwnerOperator {
		return o.Name() != model.StoppedRoll
	}
	return o.Kind() == model.OwnerWindow
}

// idleTexts names the servers that get no clients although they have not failed and are not kept out.
func idleTexts(s *status.ServiceStatus, level phrase.Detail) (texts []string) {
	names, reasons := map[string][]string{}, map[string]string{}
	for _, srv := range s.Servers {
		isPassedOver := srv.State == model.StateUp && !srv.Serving
		isIdle := srv.Standby || isPassedOver
		if isIdle && !srv.IsWeightless() { // Those are among the troubles.
			state := srv.StateText()
			names[state] = append(names[state], srv.Name)
			reasons[state] = cmp.Or(reasons[state], srv.StateReason())
		}
	}
	for _, state := range slices.Sorted(maps.Keys(names)) {
		g := phrase.ServerGroup{State: state + " and receiving no traffic", Reason: reasons[state], Names: names[state], Count: len(names[state])}
		texts = append(texts, g.Text(level))
	}
	return texts
}
