package cluster

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"luavs/engine/ha/etcd"
)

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
