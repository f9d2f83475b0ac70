package notify

import "slices"

// coordinate is the stage that makes directors which share send each message once. It takes out of a report what
// another director has delivered or must first be asked about, and adds what the others could not deliver.
func (n *Notifier) coordinate(r *report) {
	if n.peers == nil {
		return
	}
	wasRelayed := func(c change) bool { return n.peers.wasRelayed(c, n.settings.RefreshInterval) }
	r.changes = slices.DeleteFunc(r.changes, wasRelayed)
	n.offline.add(r)
	n.offline.hold(r)
	n.relay.addTo(r)
	if r.holdsNews {
		r.changes = withoutRelayedNews(r.changes)
	}
}
