package notify

import (
	"context"
	"fmt"
	"slices"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
)

// A note is a line of text that the policy adds to the next message. Unlike a problem, a note cannot be rebuilt from
// the state of the director, so it is saved until it is delivered.

// duplicateNoteWindow is the time within which equal notes of several directors count as one.
const duplicateNoteWindow = time.Minute

// reportedEvents are the kinds of events that a notifier reports by itself. A note about one would be a duplicate.
var reportedEvents = []model.EventKind{
	model.EventUp, model.EventDown,
	model.EventQuorumLost, model.EventQuorumGained,
	model.EventIsolated, model.EventConnected,
	model.EventProblem, model.EventResolved,
	model.EventKind(history.Master), model.EventKind(history.Unfit),
}

// luaAddNote is the Lua function that a call such as notify.mail {...} returns. It takes a string or an event.
func (n *Notifier) luaAddNote(L *lua.LState) int {
	n.host.RequireActive(L, n.What)
	event, isEvent := L.Get(1).(*lua.LUserData)
	if !isEvent {
		n.addOnce(L, object.ArgText(L, 1, n.What))
		return 0
	}
	kind := model.EventKind(L.GetField(event, "kind").String())
	if !slices.Contains(reportedEvents, kind) {
		n.addOnce(L, describeEvent(L, kind, event))
	}
	return 0
}

// describeEvent returns the note for an event: its kind, the names of its subjects, and its reason.
func describeEvent(L *lua.LState, kind model.EventKind, event *lua.LUserData) string {
	note := string(kind)
	for _, field := range []string{"service", "server", "vip"} {
		subject := L.GetField(event, field)
		if subject != lua.LNil {
			note += " " + L.GetField(subject, "name").String()
		}
	}
	return note + ": " + L.GetField(event, "reason").String()
}

// addOnce adds a note, unless another director has just added the same one.
func (n *Notifier) addOnce(L *lua.LState, note string) {
	isFirst := true
	if n.isShared() {
		key := cluster.Key{Topic: n.host.PolicyName() + " " + n.Key(), Name: fmt.Sprintf("%x", cluster.Hash(note))}
		vm.Wait(L, func(ctx context.Context) {
			isFirst = n.host.Candidate.Group.Values.Claim(ctx, key, duplicateNoteWindow)
		})
	}
	if isFirst {
		n.addToActiveVersion(note)
	}
}

// addToActiveVersion also serves a run that finishes after a reload, when its own notifier sends nothing any more.
func (n *Notifier) addToActiveVersion(note string) {
	active := n
	if n.host.Work.IsReplaced() {
		active = n.ActiveVersion()
	}
	if active == nil {
		n.host.Log().Info("note was not sent, because a reload has removed its notifier",
			"in", n.String(), "note", checks.Printable(note, maxSummary))
		return
	}
	active.Add(note)
}

// Add adds a line to the next message. The line survives a reload and a restart. A line that is already waiting moves
// to the end, so that "on", "off" and "on" do not leave the receiver with "off".
//
// During an operator's pause, the line is only logged. A note never stays open, so it would be stale afterwards.
func (n *Notifier) Add(line string) {
	line = checks.Printable(line, maxSummary)
	if n.isPaused() {
		n.host.Log().Info("note was not sent, because its notifier is paused", "in", n.String(), "note", line)
		return
	}

	n.extendGathering()
	n.mu.Lock()
	defer n.mu.Unlock()
	n.loadNotesLocked()

	index := slices.Index(n.notes, line)
	isAlreadyLast := index >= 0 && index == len(n.notes)-1
	limit := maxLines
	if n.batchSize > 0 {
		limit = maxAlerts
	}
	// The first line beyond the limit becomes a marker that lines are missing, and all later ones are dropped.
	switch {
	case len(n.notes) > limit, isAlreadyLast:
		return
	case index >= 0:
		n.notes = slices.Delete(n.notes, index, index+1)
		n.movedNotes[line] = true
	case len(n.notes) == limit:
		line = "and more"
	}
	n.notes = append(n.notes, line)
	// If the store is full, the line is still delivered from memory.
	_ = n.saveNotesLocked()
}

// undeliveredNotes returns the notes for a new report.
func (n *Notifier) undeliveredNotes() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.loadNotesLocked()
	clear(n.movedNotes)
	return slices.Clone(n.notes)
}

// waitingNotes returns the undelivered notes without beginning a report.
func (n *Notifier) waitingNotes() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.loadNotesLocked()
	return slices.Clone(n.notes)
}

// forgetDeliveredNotes removes the notes that a report has delivered. Those that were added or moved in the meantime stay.
func (n *Notifier) forgetDeliveredNotes(delivered []string) error {
	if len(delivered) == 0 {
		return nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.loadNotesLocked()
	return n.forgetNotesLocked(func(note string) bool { return slices.Contains(delivered, note) && !n.movedNotes[note] })
}

func (n *Notifier) forgetNotesLocked(isDone func(note string) bool) error {
	n.notes = slices.DeleteFunc(n.notes, isDone)
	return n.saveNotesLocked()
}

// loadNotesLocked takes over the notes that the previous version of the policy left undelivered. Only the first call
// reads the store.
func (n *Notifier) loadNotesLocked() {
	if n.notes == nil {
		n.notes = []string{}
		n.movedNotes = map[string]bool{}
		n.load(n.ownKey(notesName), &n.notes)
	}
}

func (n *Notifier) saveNotesLocked() error {
	if len(n.notes) == 0 {
		n.deleteSaved(n.ownKey(notesName))
		return nil
	}
	return n.save(n.ownKey(notesName), n.notes)
}
