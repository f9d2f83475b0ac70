package notify

import (
	"slices"

	"luavs/internal/textfmt"
)

// A note is a line of text that the policy adds to the next message. Unlike a problem, a note cannot be rebuilt from
// the state of the director, so it is saved until it is delivered.

// Add adds a line to the next message. The line survives a reload and a restart. A line that is already waiting moves
// to the end, so that "on", "off" and "on" do not leave the receiver with "off".
//
// During an operator's pause, the line is only logged. A note never stays open, so it would be stale afterwards.
func (n *Notifier) Add(line string) {
	line = textfmt.Printable(line, MaxSummary)
	if n.isPaused() {
		n.env.Log().Info("note was not sent, because its notifier is paused", "in", n.String(), "note", line)
		return
	}

	n.gathering.extend()
	n.mu.Lock()
	defer n.mu.Unlock()
	n.loadNotesLocked()

	index := slices.Index(n.notes, line)
	isAlreadyLast := index >= 0 && index == len(n.notes)-1
	limit := maxLines
	if n.settings.BatchSize > 0 {
		limit = MaxAlerts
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
