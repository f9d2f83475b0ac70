package summary

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status/phrase"
)

// Displays omit the entries of the event history that only repeat another.

// An Event is an entry of the history in words.
type Event struct {
	ID   uint64       `json:"id"`
	At   time.Time    `json:"at"`
	Kind history.Kind `json:"kind"`
	Text string       `json:"text"`
	Did  string       `json:"did,omitempty"`

	// Brief is Text with the name of only the first subject, for narrow displays. It is empty if Text has only one.
	Brief string `json:"brief,omitempty"`

	// What and Who are Text in the order of displays; see [history.Entry.Parts].
	What string `json:"what,omitempty"`
	Who  string `json:"who,omitempty"`

	// Named takes the place of What and Who unless it is empty; see [history.Entry.Named].
	Named string `json:"named,omitempty"`
}

func eventOf(e history.Entry, d phrase.Domain) Event {
	event := Event{ID: e.ID, At: e.At, Kind: e.Kind, Text: e.Text(), Did: e.DidText()}
	short := d.TrimEntry(e)
	event.What, event.Who = short.Parts(1)
	event.Named = short.Named()
	if len(e.Subjects) > 1 {
		e.Subjects = e.Subjects[:1]
		event.Brief = e.Text()
	}
	return event
}

// commandBehind has the operator command that causes each kind of event about membership.
var commandBehind = map[history.Kind]history.Kind{history.Added: history.Add, history.Removed: history.Remove}

// maxEchoDelay is how far apart a command and its event can be. One step of a policy's loop records both.
const maxEchoDelay = time.Second

// MergeEchoes returns entries for people to read. The history records both an operator's add or remove command and the
// event that it causes, because programs match either kind. Here the command stands for both, with the changes that
// were made in the kernel.
func MergeEchoes(entries []history.Entry) []history.Entry {
	merged := slices.Clone(entries)
	echoes := map[uint64]bool{}
	for _, event := range entries {
		if commandBehind[event.Kind] == "" {
			continue
		}
		at := slices.IndexFunc(merged, func(command history.Entry) bool { return isEcho(event, command) })
		if at < 0 {
			continue
		}
		command := &merged[at]
		command.Changes, command.Did, command.Last = event.Changes, event.Did, event.Last
		echoes[event.ID] = true
	}
	return slices.DeleteFunc(merged, func(e history.Entry) bool { return echoes[e.ID] })
}

// isEcho reports whether an event only repeats what a command has done.
func isEcho(event, command history.Entry) bool {
	isSameServer := func(a, b history.Subject) bool { return a.Service == b.Service && a.Addr == b.Addr }
	return command.Kind == commandBehind[event.Kind] && command.Count == event.Count &&
		event.At.Sub(command.At).Abs() <= maxEchoDelay &&
		slices.EqualFunc(command.Subjects, event.Subjects, isSameServer)
}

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
