package notify

import (
	"fmt"

	"luavs/engine/journal"
	"luavs/engine/vrrp"
)

// NoteFailover adds a line to the next message if this director has taken over a VIP that the notifier covers, or has
// become ineligible for it. A director that becomes a backup sends nothing, because the new master reports the
// failover. NoteFailover does not block.
func (n *Notifier) NoteFailover(c vrrp.Change) {
	isCovered := c.Policy == n.host.Name || n.coverage.coversAllPolicies()
	hasTakenOver := c.Kind == journal.Master && !c.IsReturn
	isNoteworthy := hasTakenOver || c.Kind == journal.Unfit
	if isCovered && isNoteworthy {
		n.Add(fmt.Sprintf("%s is %s: %s", c.Of, c.Kind, c.Reason))
	}
}
