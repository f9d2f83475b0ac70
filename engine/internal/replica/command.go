package replica

import (
	"cmp"
	"time"

	"luavs/engine/model"
)

// A command is what an operator or a policy has set, as it is stored in etcd. The zero command stands for none.
type command struct {
	Do       verb           `json:"do"`
	By       string         `json:"by,omitempty"`
	Why      string         `json:"why,omitempty"`
	Deadline time.Duration  `json:"deadline,omitempty"` // from the time of the record
	For      time.Duration  `json:"for,omitempty"`      // from the time of the record until the mark expires
	Grace    time.Duration  `json:"grace,omitempty"`
	Weight   int            `json:"weight,omitempty"`
	Declared int            `json:"declared,omitempty"` // the weight that Weight replaces
	Name     string         `json:"name,omitempty"`
	AtOnce   bool           `json:"at_once,omitempty"`
	Tags     model.Tags     `json:"tags,omitempty"`
	State    model.MarkKind `json:"state,omitempty"`   // that a server is added with
	Summary  bool           `json:"summary,omitempty"` // it repeats the mark in effect, see marks.go
}

// A verb says what a command does.
type verb string

const (
	retracted     verb = "" // a resume, a removal, or a return to the declared weight
	doAdd         verb = "add"
	doWeight      verb = "weight"
	doDrain            = verb(model.MarkDrain)
	doMaintenance      = verb(model.MarkMaintenance)

	// ended is written by a director that no longer has the server. One that still has it writes the command
	// again. So a server stays drained until the last director has removed it, and no longer. If the server returns
	// and no director has written the command again, it is retracted, so that one that was away cannot revive it.
	ended verb = "ended"
)

// pastCommandTTL is how long etcd keeps a command that was retracted or has ended.
const pastCommandTTL = 24 * time.Hour

func (a command) isMark() bool { return a.Do == doDrain || a.Do == doMaintenance }

// isLike reports whether two commands have the same effect.
func (a command) isLike(b command) bool {
	if !a.isMark() {
		a.By, a.Why = b.By, b.Why
	}
	if isAbout(a.Deadline, b.Deadline) {
		a.Deadline = b.Deadline
	}
	if isAbout(a.For, b.For) {
		a.For = b.For
	}
	a.Summary, a.Grace = b.Summary, b.Grace // older directors repeat a command without its grace
	return a == b
}

// isAbout reports whether two times of commands are both set, and differ only as clocks do.
func isAbout(a, b time.Duration) bool { return a != 0 && b != 0 && (a-b).Abs() < time.Second }

// commandOf returns a mark as a command that was given at a time.
func commandOf(m model.Mark, at time.Time) command {
	cmd := command{Do: verb(m.Kind), By: m.By, Why: m.Why, Grace: m.Grace}
	if !m.Until.IsZero() {
		cmd.Deadline = cmp.Or(m.Until.Sub(at), 1)
	}
	if !m.Expires.IsZero() {
		cmd.For = cmp.Or(m.Expires.Sub(at), 1)
	}
	return cmd
}

// mark is the reverse of commandOf.
func (a command) mark(owner model.Owner, at time.Time) model.Mark {
	m := model.Mark{Kind: model.MarkKind(a.Do), Owner: owner, By: a.By, Why: a.Why, Grace: a.Grace, Since: at}
	if a.Deadline != 0 {
		m.Until = at.Add(a.Deadline)
	}
	if a.For != 0 {
		m.Expires = at.Add(a.For)
	}
	return m
}
