package notify

import (
	"fmt"

	"luavs/engine/journal"
	"luavs/engine/vrrp"
)

// NoteFailover adds a line to the next message if this director has taken over a VIP that the notifier covers, or has
// become ineligible for it. One that becomes a backup says nothing, because the new master does. It does not block.
func (n *Notifier) NoteFailover(c vrrp.Change) {
	isCovered := c.Policy == n.host.Name || n.coverage.hasAllPolicies()
	hasTakenOver := c.Kind == journal.Master && !c.IsReturn
	if isCovered && (hasTakenOver || c.Kind == journal.Unfit) {
		n.Add(fmt.Sprintf("%s is %s: %s", c.Of, c.Kind, c.Reason))
	}
}
