package summary

import (
	"luavs/engine/model/history"
)

// namePeers uses PeerNames in the lines and problems of VIPs, and in some entries of the event history.
func (o *Summary) namePeers(entries []history.Entry) {
	for i, e := range entries {
		entries[i] = o.PeerNames.InEntry(e)
	}
	for i, text := range o.VIPs {
		o.VIPs[i] = o.PeerNames.In(text)
	}
	lines := o.DirectorLines()
	for i, l := range lines {
		lines[i].Note = o.PeerNames.In(l.Note)
	}
	for i, g := range o.Open {
		if g.VIP != "" {
			o.Open[i].Text = o.PeerNames.In(g.Text)
			o.Open[i].Evidence = o.PeerNames.In(g.Evidence)
		}
	}
}
