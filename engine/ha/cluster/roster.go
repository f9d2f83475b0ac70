package cluster

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"
)

// Hash returns the number of a target or a director with a name. It is the same on all directors.
func Hash(name string) uint64 {
	sum := sha256.Sum256([]byte(name))
	return binary.BigEndian.Uint64(sum[:])
}

// A roster has the directors that vote. It never changes.
type roster []observer

// An observer is a director that votes.
type observer struct {
	name string

	// seed is the [Hash] of the name.
	seed uint64

	// isHeard is true if its votes are known to be fresh.
	isHeard bool

	ballotKey ballotKey
}

// rank is a random number for the pair of a director and a target: the finalizer of SplitMix64.
func (o observer) rank(target uint64) uint64 {
	x := o.seed ^ target
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// observersOf returns the indexes of the count directors with the highest ranks for a target, in ascending order. It
// reuses the memory of buffer. This is rendezvous hashing: when a director joins or leaves, only its targets move.
func (r roster) observersOf(target uint64, count int, buffer []int) []int {
	best := buffer[:0]
	for i, o := range r {
		rank := o.rank(target)
		at := len(best)
		for at > 0 && r[best[at-1]].rank(target) < rank {
			at--
		}
		best = slices.Insert(best, at, i)
		best = best[:min(count, len(best))]
	}
	slices.Sort(best)
	return best
}
