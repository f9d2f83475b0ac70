package notify

import (
	"fmt"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/internal/textfmt"
)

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
