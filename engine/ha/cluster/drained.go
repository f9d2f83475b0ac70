package cluster

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"luavs/engine/ha/etcd"
	"luavs/engine/ha/gossip"
)

// A drain is complete once every director that may get clients has reported it, after the last override of the server.

// Revisions has, for subjects in one topic, the revision of the last change to the overrides about each. The subject
// of an override is its name up to the first "/".
type Revisions map[string]int64

// DrainProgress says how far the directors are with the drain of a server. All have finished if it is empty.
type DrainProgress struct {
	// Pending has the directors that may get clients, and have not yet reported the server out of their table.
	Pending []string `json:"pending,omitempty"`

	// IsElsewhere is true if only other directors get clients, so that the connections of this one do not count.
	IsElsewhere bool `json:"elsewhere,omitempty"`

	// Unknown has the reasons why it cannot be known whether all have finished.
	Unknown []string `json:"unknown,omitempty"`
}

// A drainReport is the value of a key in drained/.
type drainReport struct {
	// Revision is that of the overrides that the director had followed, so that the report on an earlier
	// drain never counts for a later one.
	Revision int64 `json:"revision"`
}

// drainReports are the reports in etcd, by director. The name in a key is the subject.
type drainReports map[string]map[Key]drainReport

// Revisions returns the revisions of the subjects in a topic.
func (r *Records) Revisions(topic string) Revisions {
	r.g.mu.Lock()
	defer r.g.mu.Unlock()
	all, _ := r.subjects(topic)
	return all
}

// subjects returns the revisions of the subjects in a topic, and which subjects have a change that etcd lacks.
func (r *Records) subjects(topic string) (revisions Revisions, unsent map[string]bool) {
	revisions = Revisions{}
	unsent = map[string]bool{}
	for name, s := range r.topics[topic] {
		subject := subjectOf(name)
		revisions[subject] = max(revisions[subject], s.Revision)
		unsent[subject] = unsent[subject] || s.Unsent != nil
	}
	return revisions, unsent
}

func subjectOf(override string) string {
	subject, _, _ := strings.Cut(override, "/")
	return subject
}

// ReportDrained replaces the subjects of a topic that this director has drained. Each has the revision that
// its overrides had before the director followed them. The group keeps the map.
func (g *Group) ReportDrained(topic string, drained Revisions) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if maps.Equal(drained, g.drained[topic]) {
		return
	}
	g.drained[topic] = drained
	if len(drained) == 0 {
		delete(g.drained, topic)
	}
	g.toWrite.raise()
}

// DrainProgress returns a function that tells the progress of the drain of a subject in a topic. It compares
// with the overrides as they are now.
func (g *Group) DrainProgress(topic string) func(subject string) DrainProgress {
	holders := g.holders(topic)
	g.mu.Lock()
	defer g.mu.Unlock()
	revisions, unsent := g.Overrides.subjects(topic)
	return func(subject string) DrainProgress {
		p := g.drainProgress(Key{topic, subject}, revisions[subject], unsent[subject])
		if len(holders) > 0 {
			// The table of a former master keeps connections whose end it will never see.
			p.Pending = slices.DeleteFunc(p.Pending, func(director string) bool { return !holders[director] })
			p.IsElsewhere = !holders[g.Name]
		}
		return p
	}
}

// holders returns the reachable directors that hold a VIP of a topic, named as in [DrainProgress.Pending]. If there is
// none, as without a vrrp or during a failover, any director may get clients.
func (g *Group) holders(topic string) map[string]bool {
	if g.VIPsOf == nil {
		return nil
	}
	vips := g.VIPsOf(topic)
	holders := map[string]bool{}
	add := func(director string, states map[string]VIPState) {
		if slices.ContainsFunc(vips, func(vip string) bool { return states[vip] == VIPHeld }) {
			holders[director] = true
		}
	}

	g.mu.Lock()
	defer g.mu.Unlock()
	for name, d := range g.directors {
		add(name, d.VIPs)
	}
	add(g.Name, g.vips)
	if g.pair != nil {
		for _, n := range g.pair.neighbours {
			if n.reach() == PeerAgrees {
				add(n.title(), n.vips)
			}
		}
	}
	return holders
}

// DrainsElsewhere reports whether a subject may have clients through another director, so that no work on it may begin.
// Without a master, all directors of a cluster have clients, so one that has only just left it counts too: its kernel
// keeps forwarding during a restart. The receiver may be nil.
func (g *Group) DrainsElsewhere(topic, subject string) bool {
	if !g.IsDeclared() {
		return false
	}
	progressOf := g.DrainProgress(topic)
	progress := progressOf(subject)
	isInDoubt := g.Elects() && len(progress.Unknown) > 0 && len(g.holders(topic)) == 0
	return len(progress.Pending) > 0 || isInDoubt
}

func (g *Group) drainProgress(k Key, revision int64, isUnsent bool) (p DrainProgress) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.pair != nil {
		return g.pair.drainProgress(k, revision, isUnsent)
	}
	if !g.isMember() {
		return DrainProgress{Unknown: []string{g.Name + " is not connected to etcd"}}
	}
	for _, name := range g.names {
		report, hasReported := g.reports[name][k]
		isCurrent := hasReported && !isUnsent && report.Revision >= revision
		if !isCurrent || !g.isHeard(name) {
			p.Pending = append(p.Pending, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(g.knownDirectors)) {
		if g.knownDirectors[name].hasLeftRecently() {
			p.Unknown = append(p.Unknown, name+" has recently left the cluster, and its kernel may still forward")
		}
	}
	return p
}

func (g *Group) drainReportPath(k Key) string {
	return fmt.Sprintf("drained/%s/%s/%s", g.Name, url.PathEscape(k.Topic), k.Name)
}

// readDrainReport takes in a key below drained/. An invalid value counts as none.
func (g *Group) readDrainReport(path string, value []byte) {
	director, rest, _ := strings.Cut(path, "/")
	escaped, subject, _ := strings.Cut(rest, "/")
	topic, err := url.PathUnescape(escaped)
	if err == nil {
		g.reports.set(director, Key{topic, subject}, value)
	}
}

func (all drainReports) set(director string, k Key, value []byte) {
	var report drainReport
	if err := json.Unmarshal(value, &report); err != nil {
		delete(all[director], k)
		return
	}
	if all[director] == nil {
		all[director] = map[Key]drainReport{}
	}
	all[director][k] = report
}

// writeDrainReports makes the reports of this director in etcd match what it has drained.
func (g *Group) writeDrainReports(b *batch) {
	// The callbacks keep this map, because g.reports is nil if the director leaves during the write.
	reports := g.reports
	write := func(k Key, value []byte) {
		w := etcd.Write{Key: g.drainReportPath(k), Value: value, Lease: g.lease}
		b.add(w, func(bool, int64) { reports.set(g.Name, k, value) })
	}
	for k := range reports[g.Name] {
		if _, isDrained := g.drained[k.Topic][k.Name]; !isDrained {
			write(k, nil)
		}
	}
	for topic, drained := range g.drained {
		for subject, revision := range drained {
			k := Key{topic, subject}
			if stored, exists := reports[g.Name][k]; !exists || stored.Revision != revision {
				write(k, encode(drainReport{revision}))
			}
		}
	}
}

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
