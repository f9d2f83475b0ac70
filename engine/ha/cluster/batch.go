package cluster

import (
	"crypto/rand"
	"encoding/json"

	"luavs/engine/ha/etcd"
)

// A batch is the writes of one request to etcd.
type batch struct {
	writes []etcd.Write

	// callbacks has an element for each write, which may be nil.
	callbacks []writeCallback

	// size is that of all keys and values, in bytes.
	size int
}

// A writeCallback learns whether the condition of a write held, and the revision of its batch. It is called with the
// lock held, and not at all if the request fails.
type writeCallback func(isDone bool, revision int64)

// isFull keeps half of the size limit free for the last write.
func (b *batch) isFull() bool { return len(b.writes) == etcd.MaxWrites || b.size > etcd.MaxBytes/2 }

// add adds a write if there is room. Otherwise the caller will find it necessary again for the next batch.
func (b *batch) add(w etcd.Write, callback writeCallback) {
	if b.isFull() {
		return
	}
	b.writes = append(b.writes, w)
	b.callbacks = append(b.callbacks, callback)
	b.size += len(w.Key) + len(w.Value)
}

// ifAbsent is the condition that a key does not exist.
func ifAbsent() *int64 { return new(int64) }

// nextBatch returns the writes that are necessary now, the most urgent first.
func (g *Group) nextBatch() *batch {
	g.mu.Lock()
	defer g.mu.Unlock()
	b := &batch{}
	if g.id == "" {
		b.add(etcd.Write{Key: idKey, Value: encode(rand.Text()), If: ifAbsent()}, nil)
	}
	if g.isConnected() {
		g.updateAbstention()
		g.updateStanding()
		g.writeDirector(b)
	}
	if g.isMember() {
		g.writeLeaders(b)
		g.writeRunning(b)
		g.writeSentinel(b)
		g.writeNewStates(b)
		g.writeNewWeights(b)
	}
	g.Overrides.write(b)
	g.Values.write(b)
	if g.isMember() {
		g.writeDrainReports(b)
	}
	return b
}

// finishBatch passes etcd's response to the callbacks, and reports the records that they change.
func (g *Group) finishBatch(b *batch, done []bool, revision int64) {
	g.locked(func() {
		g.writes += uint64(len(done))
		for i, callback := range b.callbacks {
			if callback != nil {
				callback(done[i], revision)
			}
		}
	})
	g.deliver()
}

// encode returns a value as JSON, which cannot fail for the types of this package, nor for those on a [Board].
func encode(value any) []byte {
	text, _ := json.Marshal(value)
	return text
}
