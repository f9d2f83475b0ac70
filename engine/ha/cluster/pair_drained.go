package cluster

import (
	"slices"
	"time"

	"luavs/engine/ha/gossip"
)

// drainedNow returns, for each topic, the subjects that this director has drained after their last override, sorted.
func (g *Group) drainedNow() map[string][]string {
	all := map[string][]string{}
	for topic, drained := range g.drained {
		revisions, unsent := g.Overrides.subjects(topic)
		for subject, followed := range drained {
			if followed >= revisions[subject] && !unsent[subject] {
				all[topic] = append(all[topic], subject)
			}
		}
		slices.Sort(all[topic])
	}
	return all
}

// reportsIn returns what a peer has drained, with the revisions of this director. The state must have been merged.
// A report does not count if the peer lacks an override about its subject.
func (g *Group) reportsIn(s gossip.State, lacking map[Key]bool) map[Key]drainReport {
	reports := map[Key]drainReport{}
	for topic, subjects := range s.Drained {
		revisions, _ := g.Overrides.subjects(topic)
		for _, subject := range subjects {
			k := Key{topic, subject}
			if !lacking[k] {
				reports[k] = drainReport{revisions[subject]}
			}
		}
	}
	return reports
}

// drainProgress never gives up on a peer that has vanished. Without a quorum, it may be the one with the clients.
func (p *pair) drainProgress(k Key, revision int64, isUnsent bool) (progress DrainProgress) {
	g := p.g
	if p.node == nil {
		return DrainProgress{Unknown: []string{g.Name + " does not listen for its peers"}}
	}
	followed, isDrained := g.drained[k.Topic][k.Name]
	if isUnsent || !isDrained || followed < revision {
		progress.Pending = append(progress.Pending, g.Name)
	}
	for _, n := range p.neighbours {
		reach := n.reach()
		isLongGone := reach == PeerStopped && time.Since(n.stoppedAt) >= departureDoubt
		if isLongGone {
			continue
		}
		report, hasReported := n.drained[k]
		isCurrent := hasReported && !isUnsent && report.Revision >= revision
		switch {
		case reach == PeerStopped:
			doubt := n.title() + " has recently stopped, and its kernel may still forward"
			progress.Unknown = append(progress.Unknown, doubt)
		case reach != PeerAgrees:
			progress.Unknown = append(progress.Unknown, "commands do not reach "+n.title())
		case !isCurrent:
			progress.Pending = append(progress.Pending, n.title())
		}
	}
	return progress
}
