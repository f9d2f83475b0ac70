package summary

import (
	"slices"
	"time"

	"luavs/engine/model/history"
	"luavs/engine/status/phrase"
)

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
