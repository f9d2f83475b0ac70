package alertlib

import (
	"context"
	"fmt"
	"slices"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/alert/notify"
	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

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
	work.NoteEffect(vm.Context(L))
	isFirst := true
	group := n.host.Candidate.Group
	if group.IsDeclared() {
		key := cluster.Key{Topic: n.host.PolicyName() + " " + n.Key(), Name: fmt.Sprintf("%x", cluster.Hash(note))}
		vm.Wait(L, func(ctx context.Context) {
			isFirst = group.Values.Claim(ctx, key, duplicateNoteWindow)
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
			"in", n.String(), "note", textfmt.Printable(note, notify.MaxSummary))
		return
	}
	active.Add(note)
}
