package cluster

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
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
