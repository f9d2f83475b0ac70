package evidence

import "luavs/engine/model/reason"

// runRules lists the rules for one result in the order in which they run. Each gets the result as the previous one has
// left it, and none runs after one that has discarded it. Each function says why its rule exists.
//
// Two cases give no result to weigh: a check that a window suspends (monitor/gate.go), and a report that is overdue
// during isolation (monitor/overdue.go).
var runRules = [...][]runRule{
	Screen: {
		{name: "early run", apply: discardEarlyFailure},
		{name: "stall", apply: discardAfterStall},
		{name: "spoiled run", apply: discardSpoiled},
		{name: "unfinished file", apply: awaitWriter},
		{name: "second try", apply: askForSecondTry},
	},
	Correct: {
		{name: "reason of the first try", apply: keepReasonOfFirstTry},
		{name: "blocked reply", apply: ignoreBlockedReply},
		{name: "tracked check", apply: failTracked},
	},
	Count: {
		{name: "isolation", apply: ignoreInIsolation, explain: explainIsolation},
		{name: "excuse", apply: keepExcuse},
		{name: "lost handshake", apply: excuseLostHandshake},
		{name: "earlier verdict", apply: upholdVerdict},
		{name: "rise and fall", apply: countResult, explain: explainFall},
	},
}

// A runRule is a row of runRules.
type runRule struct {
	name  string
	apply func(*Run)

	// explain returns why the rule has kept a failure from taking its check down, or [reason.None] if it has not. It is
	// nil for a rule after which no such failure is left to show.
	explain func(Run) reason.Reason
}

// Weigh applies the rules of one stage to a run.
func Weigh(stage RunStage, r *Run) {
	for _, rule := range runRules[stage] {
		rule.apply(r)
		if r.Repeat != NoRepeat {
			return
		}
	}
}

// Explain returns the first rule that has kept a failure from taking its check down. It needs only the Check, the
// Result and IsIgnored of the run.
func Explain(r Run) reason.Reason {
	for _, rule := range runRules[Count] {
		if rule.explain == nil {
			continue
		}
		why := rule.explain(r)
		if why != reason.None {
			return why
		}
	}
	return reason.None
}

// Between these rules and the next, three things can still outweigh a check that is down. They act on states, not on a result:
//
//   - When isolation begins or ends, the failures since the last reply are reverted (monitor/isolation.go).
//   - In a cluster, the verdict of all directors replaces the state that this one has counted (monitor/votes.go).
//   - The policy's groups of checks, or its combine function, give the server its state (server/state.go).

// The rules for a server that has failed follow, stage by stage. The first rule that applies decides its stage.
// Weak evidence is resolved first, and fail_open concerns the servers that are still down after that.
//
// The scope of fail_open limits which servers reach its stages. See isInScope in server/fail_open.go, and
// failOpenCandidates and withoutHealthy in rotation/fail_open.go.

var doubtRules = serverRules[Doubt]{
	// Weak evidence says nothing in favour of a server, so it spares only one that would otherwise be up.
	{"has not worked", Stands, reason.None, func(s Doubt) bool { return !s.HasWorked }},
	{"fresh registry failure", Stands, reason.None, func(s Doubt) bool { return s.HasFreshRegistryFailure }},
	{"hold-down", Stands, reason.None, func(s Doubt) bool { return s.IsHeldDown }},
	{"weak evidence", SparedIfNeeded, reason.None, always[Doubt]},
}

var needRules = serverRules[Need]{
	// A former primary may not know that it has been replaced, or be too full to say so.
	{"successor", Distrusted, reason.None, func(s Need) bool { return s.HasSuccessor }},
	{"could get no clients", Stands, reason.None, func(s Need) bool { return !s.CouldGetClients }},
	// Another server that claims the role may have stale data.
	{"active primary", Spared, reason.None, func(s Need) bool { return s.IsActivePrimary }},
	{"last resort", SparedIfNeeded, reason.None, always[Need]},
}

var respondRules = serverRules[Respond]{
	{"registry", Stands, reason.FailOpenRegistry, func(s Respond) bool { return s.FailsInRegistry }},
	{"uncertain role", Stands, reason.FailOpenUnsafe, func(s Respond) bool { return s.MayNotBePrimary }},
	// A separate health port can respond although the application has stopped.
	{"closed port", Stands, reason.FailOpenPort, func(s Respond) bool { return s.IsPortClosed }},
	{"late or wrong response", Spared, reason.None, func(s Respond) bool { return s.IsOnlyLateOrWrong }},
	{"unreached", Stands, reason.FailOpenUnreached, func(s Respond) bool { return s.IsUnreached }},
	{"explicit verdict", Stands, reason.FailOpenVerdict, always[Respond]},
}

var offerRules = serverRules[Offer]{
	// If no server connects any more, they may all be dead, and a sorry server need not wait to find out.
	{"sorry server", Stands, reason.FailOpenSorry, Offer.yieldsToSorryServer},
	{"room elsewhere", Stands, reason.FailOpenRoom, func(s Offer) bool { return s.Selected == HealthyWithRoom }},
	// The last resorts are offered together afterwards, or else a busy one would take the clients of the others.
	{"only last resorts", Stands, reason.FailOpenOwnFault, Offer.hasOnlyLastResorts},
	// A server that has left has no load, so it will pass its checks if it was only busy.
	{"busy in rotation", Spared, reason.None, func(s Offer) bool { return s.IsBusy && s.GetsClients }},
	{"beside healthy servers", Stands, reason.FailOpenNotBusy, Offer.someAreHealthy},
	// Servers that fail together probably share a cause, such as a surge or a broken health page.
	{"failed together", Spared, reason.None, func(s Offer) bool { return s.FailedTogether }},
	{"own fault", Stands, reason.FailOpenOwnFault, always[Offer]},
}

var acceptRules = serverRules[Accept]{
	// A failed check proves no role, so writes never move to such a server.
	{"unsafe for writes", Stands, reason.FailOpenUnsafe, func(s Accept) bool { return s.SelectsUnsafeWriter }},
	{"not selected", Stands, reason.FailOpenNotChosen, func(s Accept) bool { return !s.SelectsFailed }},
	// Failed servers may help the healthy ones, but never replace them, as main servers would replace a backup.
	{"would evict", Stands, reason.FailOpenWouldEvict, func(s Accept) bool { return s.DropsHealthy }},
	// The reason is for those of the offered servers that the policy leaves out.
	{"fail open", Spared, reason.FailOpenNotChosen, always[Accept]},
}
