package summary

import (
	"cmp"
	"slices"
	"strings"

	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status/phrase"
)

// maxRecent is how many events fit beside the servers of a small site.
const maxRecent = 7

// echoKinds only follow from another event, or repeat a problem that the view shows for as long as it lasts.
var echoKinds = []history.Kind{history.Change, history.QuorumLost, history.QuorumGained, history.Problem, history.Cleared}

// newsOfPeer has the problems whose beginning or end is no echo, because no other event tells of it. A peer that is
// reachable again has joined.
var newsOfPeer = map[history.Kind][]problem.Name{
	history.Problem: {problem.PeerGone, problem.PeerUnreachable},
	history.Cleared: {problem.PeerGone},
}

// kindsWithoutReason have a reason that would mislead or distract in a short list. It says that all went well, or is
// a role that reads like an error, or the error of a file, which the view shows with its problem.
var kindsWithoutReason = []history.Kind{history.Up, history.Drained, history.Standby, history.Refused}

// recentEvents returns the last things that happened to a site, the newest first, each in one short text.
func recentEvents(entries []history.Entry, d phrase.Domain) (recent []Event) {
	for i, e := range slices.Backward(entries) {
		name, evidence, _ := strings.Cut(e.Reason, ": ")
		isAboutPeer := slices.Contains(newsOfPeer[e.Kind], problem.Name(name))
		isEcho := slices.Contains(echoKinds, e.Kind) && !isAboutPeer
		if isEcho || isIncidentalDrain(e, entries[:i]) {
			continue
		}
		if slices.Contains(kindsWithoutReason, e.Kind) {
			e.Reason = ""
		}
		e = d.TrimEntry(e)
		text := cmp.Or(e.Named(), e.Text())
		if isAboutPeer && e.Kind == history.Problem {
			text, _, _ = strings.Cut(evidence, "; ") // The line of the peer has the consequence.
		}
		recent = append(recent, Event{ID: e.ID, At: e.At, Kind: e.Kind, Text: text})
	}
	return recent[:min(len(recent), maxRecent)]
}

// isIncidentalDrain reports whether an entry only says that servers which are down or in maintenance have lost their
// connections. It would read as if somebody had drained them.
func isIncidentalDrain(e history.Entry, earlier []history.Entry) bool {
	if e.Kind != history.Drained || len(e.Subjects) == 0 {
		return false
	}
	isOtherwiseOut := func(s history.Subject) bool {
		way := lastWayOut(s, earlier)
		return way != history.Maintenance && way != history.Down
	}
	return !slices.ContainsFunc(e.Subjects, isOtherwiseOut)
}

// waysOut are the kinds of entry that a drained server can have begun with.
var waysOut = []history.Kind{history.Maintenance, history.Drain, history.Draining, history.Down, history.Removed}

// lastWayOut returns the kind of the last entry that took a server out, or "".
func lastWayOut(server history.Subject, entries []history.Entry) history.Kind {
	for _, e := range slices.Backward(entries) {
		if slices.Contains(waysOut, e.Kind) && slices.Contains(e.Subjects, server) {
			return e.Kind
		}
	}
	return ""
}
