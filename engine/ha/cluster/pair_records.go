package cluster

import (
	"crypto/rand"
	"encoding/json"
	"maps"
	"time"

	"luavs/engine/ha/etcd"
	"luavs/engine/ha/gossip"
)

const (
	// These keys have the version vectors in the saved state. Without them, a director deletes nothing on its peers.
	seenKey          = "seen"
	seenOverridesKey = "seen_orders"

	// writerLength is in characters of 5 random bits each.
	writerLength = 12
)

// A vectorClock numbers the changes of the records among peers, as the revisions of etcd do in a cluster.
type vectorClock struct {
	writer gossip.Writer

	// seen covers both overrides and values. seenOverrides includes it, and is ahead while values are on their way.
	seen          gossip.Seen
	seenOverrides gossip.Seen

	// revision is that of the last change on this director.
	revision int64

	// states counts the states that were sent.
	states uint64
}

func newVectorClock(saved map[string][]byte) vectorClock {
	var seen, seenOverrides gossip.Seen
	json.Unmarshal(saved[seenKey], &seen)
	json.Unmarshal(saved[seenOverridesKey], &seenOverrides)
	c := vectorClock{writer: gossip.Writer(rand.Text()[:writerLength]), seen: gossip.Seen{}}
	c.seen.Add(seen)
	c.seenOverrides = seenOverrides.With(seen)
	return c
}

// last returns the version of this director's last change.
func (c *vectorClock) last() gossip.Version {
	return gossip.Version{Writer: c.writer, Number: c.seen[c.writer]}
}

// next returns the version for a new change of this director.
func (c *vectorClock) next(rank gossip.Rank) gossip.Version {
	c.seen[c.writer]++
	c.seenOverrides[c.writer]++
	version := c.last()
	version.Rank = rank
	return version
}

// saveSeen must follow the saving of the records. After a crash, one that was seen and not saved would count as
// deleted.
func (g *Group) saveSeen() {
	g.Saver.Save(seenKey, maps.Clone(g.clock.seen))
	g.Saver.Save(seenOverridesKey, maps.Clone(g.clock.seenOverrides))
}

// adoptRecords prepares the records for peers. Those that came from etcd are offered to them. If etcd is used again
// later, it counts as a new one, because the revisions are no longer its own.
func (g *Group) adoptRecords() {
	g.id = ""
	g.listedAt = time.Now()
	g.Saver.Save(idKey, nil)
	for _, r := range []*Records{g.Overrides, g.Values} {
		for k, s := range r.all() {
			g.clock.revision = max(g.clock.revision, s.Revision)
			isFromEtcd := s.Stored.Value != nil && s.Version == gossip.Version{}
			if isFromEtcd && s.Unsent == nil {
				s.Unsent = new(s.Stored)
				s.Origin = offered
				r.save(k, s)
			}
		}
	}
}

// commit gives a version to each unsent record that is due, which makes it part of the state that peers get.
func (g *Group) commit() {
	before := g.writes
	g.Overrides.commit()
	g.Values.commit()
	if g.writes != before {
		g.saveSeen()
	}
}

// commit is [Group.commit] for one kind of records. Those of PutSoon wait for their budget, or else two policies that
// compute different weights would correct each other as fast as they can.
func (r *Records) commit() {
	g := r.g
	hasBudget := r.budget.isLeft()
	for k, s := range r.unsent {
		if s.Origin == putSoon && !hasBudget {
			continue
		}
		if s.Origin == putSoon {
			r.budget.spend(etcd.Write{Key: r.path(k), Value: s.Unsent.Value})
		}
		g.writes++
		version := g.clock.next(r.rankOf(s))
		r.replace(k, *s.Unsent, version)
	}
	// Unlike etcd, peers keep no old versions, so a large batch need not hold up the next one for minutes.
	r.budget.limitDelay()
}

// rankOf ranks an unsent record by the rules of [Records].
func (r *Records) rankOf(s *slot) gossip.Rank {
	switch {
	case r.isGivingOverride(s):
		return gossip.Override
	case s.Origin == put, s.Origin == putSoon:
		return gossip.Given
	case r.areOverrides() && s.Unsent.TTL != 0:
		return gossip.Ended
	}
	return gossip.Offered
}

// replace stores a version of a record, or its deletion if it has no value.
func (r *Records) replace(k Key, next Record, version gossip.Version) {
	r.g.clock.revision++
	s := r.slot(k)
	*s = slot{Stored: next, InUse: s.InUse && next.Stamp == s.record().Stamp}
	if next.Value != nil {
		s.Version = version
		s.Revision = r.g.clock.revision
	}
	r.save(k, s)
	r.changed = append(r.changed, k)
}

// export returns the committed records for a peer.
func (r *Records) export() []gossip.Record {
	var records []gossip.Record
	for k, s := range r.all() {
		if s.Stored.Value == nil {
			continue
		}
		records = append(records, gossip.Record{
			Key:     []byte(r.path(k)),
			Value:   s.Stored.Value,
			By:      s.Stored.By,
			TTL:     s.Stored.TTL,
			Age:     s.Stored.age(),
			Stamp:   s.Stored.Stamp,
			Version: s.Version,
		})
	}
	return records
}

func (g *Group) exportOverrides(s *gossip.State) {
	s.Overrides = g.Overrides.export()
	s.SeenOverrides = maps.Clone(g.clock.seenOverrides)
}

func (g *Group) exportValues(s *gossip.State) {
	s.Values = g.Values.export()
	s.Seen = maps.Clone(g.clock.seen)
}

// merge adopts the changes of a peer. It returns the subjects about which the peer lacks overrides.
func (g *Group) merge(s gossip.State) (lacking map[Key]bool) {
	// This director's changes get their versions first, because they knew nothing of the peer's.
	g.commit()
	seen := s.Seen
	seenOverrides := s.SeenOverrides.With(s.Seen)
	lacking = g.Overrides.merge(s.Overrides, seenOverrides, g.clock.seenOverrides)
	withholdsUnseen := !g.clock.seen.HasAll(s.Withheld)
	if s.Withheld == nil {
		g.Values.merge(s.Values, seen, g.clock.seen)
	} else if withholdsUnseen && s.Digest == g.Values.digest() {
		// The withheld values are those that this director has.
		seen = s.Withheld
	}
	if !g.clock.seen.HasAll(seen) || !g.clock.seenOverrides.HasAll(seenOverrides) {
		g.clock.seen.Add(seen)
		g.clock.seenOverrides.Add(seenOverrides)
		g.saveSeen()
	}
	return lacking
}

// merge is [Group.merge] for one kind of records.
func (r *Records) merge(records []gossip.Record, theirSeen, ourSeen gossip.Seen) (lacking map[Key]bool) {
	lacking = map[Key]bool{}
	for k, record := range r.byKey(records) {
		theirs := gossip.Side{Version: record.Version, Stamp: record.Stamp, Seen: theirSeen}
		ours := gossip.Side{Seen: ourSeen}
		if s := r.find(k); s != nil {
			ours.Version = s.Version
			ours.Stamp = s.Stored.Stamp
		}
		if gossip.Replaces(theirs, ours) {
			stored := storedRecord{Value: record.Value, By: record.By, TTL: record.TTL, Age: record.Age, Stamp: record.Stamp}
			r.adopt(k, stored.record(), record.Version)
		} else if theirs.Version != ours.Version {
			lacking[Key{k.Topic, subjectOf(k.Name)}] = true
		}
	}
	return lacking
}

// adopt is replace for the record of a peer. A change that waits for its budget stays if it was made later, as it does
// with etcd.
func (r *Records) adopt(k Key, next Record, version gossip.Version) {
	s := r.slot(k)
	before := *s
	r.replace(k, next, version)
	if before.Unsent != nil && before.Unsent.Stamp > next.Stamp {
		s.Unsent = before.Unsent
		s.Origin = before.Origin
		s.InUse = before.InUse
		r.save(k, s)
	}
}

// byKey indexes the records of a peer. It adds the zero record for each key that only this director has, because the
// peer may have deleted it.
func (r *Records) byKey(records []gossip.Record) map[Key]gossip.Record {
	index := map[Key]gossip.Record{}
	for k := range r.all() {
		index[k] = gossip.Record{}
	}
	for _, record := range records {
		if k, ok := r.parse(string(record.Key)); ok {
			index[k] = record
		}
	}
	return index
}
