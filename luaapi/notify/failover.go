package notify

import (
	"fmt"

	"luavs/checks"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/vrrp"
)

// NoteFailover adds a line to the next message if this director has taken over a VIP that the notifier covers, or has
// become ineligible for it. A director that becomes a backup sends nothing, because the new master reports the
// failover. NoteFailover does not block.
func (n *Notifier) NoteFailover(c vrrp.Change) {
	isCovered := c.Policy == n.host.Name || n.coverage.coversAllPolicies()
	hasTakenOver := c.Kind == journal.Master && !c.IsReturn
	isNoteworthy := hasTakenOver || c.Kind == journal.Unfit
	isIgnored := c.IsPlanned && n.coverage.ignores(plannedFailover)
	if !isCovered || !isNoteworthy || isIgnored {
		return
	}
	state := "master"
	if c.Kind == journal.Unfit {
		state = "ineligible"
	}
	note := checks.Printable(fmt.Sprintf("%s is %s: %s", c.Of, state, n.peerNames().In(c.Reason)), maxSummary)
	n.Add(note)
	if c.Kind == journal.Unfit {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.unfitNotes[c.Of] = note
	}
}

// peerNames returns those of the last survey. It takes no lock, so a watcher of the VIPs may call it.
func (n *Notifier) peerNames() model.PeerNames {
	list := n.host.Handle.Problems()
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
