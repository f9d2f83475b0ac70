package notify

import (
	"fmt"
	"slices"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/history"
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

// NoteFailover adds a line to the next message if this director has taken over a VIP that the notifier covers, or has
// become ineligible for it. A director that becomes a backup sends nothing, because the new master reports the
// failover. NoteFailover does not block.
func (n *Notifier) NoteFailover(c vrrp.Change) {
	list := n.env.Handle.Problems()
	hasOwnNotifier := list != nil && list.Notified.Policies[c.Policy]
	isCovered := c.Policy == n.env.Policy || n.coverage.coversOther(hasOwnNotifier)
	hasTakenOver := c.Kind == history.Master && !c.IsReturn
	isNoteworthy := hasTakenOver || c.Kind == history.Unfit
	isIgnored := c.IsPlanned && n.coverage.ignores(plannedFailover)
	if !isCovered || !isNoteworthy || isIgnored {
		return
	}
	note := textfmt.Printable(n.failoverText(c), MaxSummary)
	n.Add(note)
	if c.Kind == history.Unfit {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.unfitNotes[c.Of] = note
	}
}

// failoverText names the VIPs and the cause. VRRP says only that the former master is ineligible, and share says why.
func (n *Notifier) failoverText(c vrrp.Change) string {
	reason := n.peerNames().In(c.Reason)
	if c.VIPs != "" {
		reason += " (VIP " + c.VIPs + ")"
	}
	if c.Kind == history.Unfit {
		return fmt.Sprintf("%s is ineligible: %s", c.Of, reason)
	}
	text := fmt.Sprintf("%s is master: %s", c.Of, reason)
	if n.env.Candidate.Group == nil {
		return text
	}
	return text + causesAtPeers(n.env.Candidate.Group.Status())
}

// causesAtPeers returns a clause for each peer that has said why it cannot hold the VIPs. The status may be nil.
func causesAtPeers(s *cluster.Status) (clauses string) {
	if s == nil {
		return ""
	}
	for _, peer := range s.Peers {
		switch peer.Takeover.Readiness {
		case cluster.ReadinessIneligible:
			clauses += fmt.Sprintf("; %s reports: %s", peer.Name, peer.Takeover.Reason)
		case cluster.ReadinessYielded:
			clauses += fmt.Sprintf("; %s has yielded", peer.Name)
		}
	}
	return clauses
}

// peerNames returns those of the last survey. It takes no lock, so a watcher of the VIPs may call it.
func (n *Notifier) peerNames() model.PeerNames {
	list := n.env.Handle.Problems()
	if list == nil {
		return nil
	}
	return list.PeerNames
}

// retractUnfitNote drops the note that this director has become ineligible for a VIP, unless it was sent already.
func (n *Notifier) retractUnfitNote(vip string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	unfitNote, exists := n.unfitNotes[vip]
	delete(n.unfitNotes, vip)
	if exists {
		// If the store is full, only a reload can bring the note back.
		_ = n.forgetNotesLocked(func(note string) bool { return note == unfitNote })
	}
}
