package cluster

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"luavs/engine/ha/etcd"
)

// The votes of a director are spread over bucketCount keys, by the first bits of their targets' IDs.
const (
	bucketBits  = 8
	bucketCount = 1 << bucketBits
)

func bucketOf(id uint64) int { return int(id >> (64 - bucketBits)) }

// votes has the targets of this director and the ballots of all.
type votes struct {
	buckets [bucketCount]bucket

	// ballots has the ballots in etcd, by director.
	ballots map[string]*[bucketCount]ballot

	// turn is the next bucket to write if it has new states, and weightTurn if it has only new weights. Both wrap
	// around, so that every bucket gets its turn.
	turn         uint8
	weightTurn   uint8
	weightBudget budget
}

// A bucket has the targets whose votes share a key.
type bucket struct {
	// targets are sorted by ID.
	targets []*Target

	// sent is the ballot of this director in etcd. isUnsent is true if that may be outdated, and hasNewWeights if it
	// is outdated in its weights, which can wait.
	sent          []byte
	isUnsent      bool
	hasNewWeights bool

	// isUncounted is true if the verdicts may be outdated.
	isUncounted bool
}

func (b *bucket) add(t *Target) {
	compareID := func(other *Target, id uint64) int { return cmp.Compare(other.id, id) }
	at, _ := slices.BinarySearchFunc(b.targets, t.id, compareID)
	b.targets = slices.Insert(b.targets, at, t)
	b.isUncounted = true
}

func (b *bucket) remove(t *Target) {
	b.targets = slices.DeleteFunc(b.targets, func(other *Target) bool { return other == t })
}

// withdrawAll drops the votes of this director. Its process may have been suspended, so only new results count.
func (g *Group) withdrawAll() {
	for i := range g.buckets {
		for _, t := range g.buckets[i].targets {
			t.own = nil
		}
	}
	g.recountAll()
}

// resendAll makes the next writes compare all ballots of this director with those that were just read.
func (g *Group) resendAll() {
	for i := range g.buckets {
		b := &g.buckets[i]
		b.isUnsent = true
		b.sent = nil
		if g.hasJoined() {
			b.sent = g.ballotOf(g.Name, i).text()
		}
	}
	g.recountAll()
}

func (v *votes) ballotOf(director string, bucket int) ballot {
	if all := v.ballots[director]; all != nil {
		return all[bucket]
	}
	return nil
}

// readBallot takes in a key below votes/, unless its director is unknown.
func (g *Group) readBallot(path string, text []byte) {
	name, digits, _ := strings.Cut(path, "/")
	bucket, err := strconv.ParseUint(digits, 16, bucketBits)
	if err != nil || !g.isPresent(name) {
		return
	}
	if g.ballots[name] == nil {
		g.ballots[name] = new([bucketCount]ballot)
	}
	g.ballots[name][bucket] = parseBallot(text)
	g.buckets[bucket].isUncounted = true
	g.toCount.raise()
}

// maxWritesForBallots leaves room for records in a batch.
const maxWritesForBallots = etcd.MaxWrites * 9 / 10

func (b *batch) takesBallots() bool { return !b.isFull() && len(b.writes) < maxWritesForBallots }

// writeNewStates adds the ballots that cannot wait.
func (g *Group) writeNewStates(b *batch) {
	for range bucketCount {
		if !b.takesBallots() {
			return
		}
		if g.buckets[g.turn].isUnsent {
			g.writeBallot(b, g.turn)
		}
		g.turn++
	}
}

// writeNewWeights adds the ballots in which only weights have changed, as far as their budget allows.
func (g *Group) writeNewWeights(b *batch) {
	for range bucketCount {
		if !b.takesBallots() || !g.weightBudget.isLeft() {
			return
		}
		if g.buckets[g.weightTurn].hasNewWeights {
			w := g.writeBallot(b, g.weightTurn)
			g.weightBudget.spend(w)
		}
		g.weightTurn++
	}
}

// writeBallot adds a write if the ballot has changed, and returns it. The ballot counts as sent from now on, because
// [Group.resendAll] follows a write that fails.
func (g *Group) writeBallot(to *batch, bucket uint8) etcd.Write {
	b := &g.buckets[bucket]
	b.isUnsent = false
	b.hasNewWeights = false
	text := g.ownBallot(b).text()
	if bytes.Equal(text, b.sent) {
		return etcd.Write{}
	}
	b.sent = text
	w := etcd.Write{Key: fmt.Sprintf("votes/%s/%02x", g.Name, bucket), Value: text, Lease: g.lease}
	to.add(w, nil)
	return w
}

// ownBallot returns the votes of this director.
func (g *Group) ownBallot(b *bucket) (own ballot) {
	byNumber := map[uint64]*Vote{}
	for _, t := range b.targets {
		if t.own == nil || !t.verdict.Observer {
			continue
		}
		byNumber[g.keyring.ballot.number(t)] = t.own
	}
	for _, number := range slices.Sorted(maps.Keys(byNumber)) {
		own = own.with(number, *byNumber[number])
	}
	return own
}
