package share

import (
	"bytes"
	"encoding/json"
	"iter"
	"time"

	"luavs/checks"
	"luavs/engine/share/etcd"
)

// storedRecord is a record in etcd. It has no time of day, because clocks may differ.
type storedRecord struct {
	Value json.RawMessage `json:"value"`
	By    string          `json:"by"`
	TTL   time.Duration   `json:"ttl,omitempty"`
	Age   time.Duration   `json:"age,omitempty"` // when it was written
}

func (r *Records) all() iter.Seq2[Key, *slot] {
	return func(yield func(Key, *slot) bool) {
		for topic, slots := range r.topics {
			for name, s := range slots {
				if !yield(Key{topic, name}, s) {
					return
				}
			}
		}
	}
}

// restart handles the records that a list of all keys lacks. They were deleted if the list is of the known
// etcd. A new or emptied one gets them back.
func (r *Records) restart(list []etcd.Entry, revision int64, known bool) {
	listed := map[Key]bool{}
	for _, e := range list {
		if k, ok := r.parse(e.Key); ok {
			listed[k] = true
		}
	}
	for k, s := range r.all() {
		s.seen, s.forced = 0, s.forced && r.g.isConnected()
		if !known {
			if last := s.record(); last.Value != nil {
				s.Unsent = &last
			}
			s.Revision = 0
			r.save(k, s)
		}
		if !listed[k] && s.Revision != 0 {
			r.read(etcd.Entry{Key: r.path(k), Revision: revision})
		}
	}
}

func (r *Records) read(e etcd.Entry) {
	k, ok := r.parse(e.Key)
	if !ok {
		return
	}
	s := r.slot(k)
	if e.Revision <= s.seen || e.Revision == s.Revision && len(e.Value) > 0 {
		return
	}
	var stored storedRecord
	if json.Unmarshal(e.Value, &stored) != nil {
		stored = storedRecord{}
	}
	s.store(Record{stored.Value, checks.OneLine(stored.By), stored.TTL, time.Now().Add(-stored.Age)}, e.Revision, len(e.Value) > 0)
	if s.Unsent != nil && !s.forced && s.Stored.By != r.g.Name {
		r.dropUnsent(k, s)
	}
	r.save(k, s)
	r.changed = append(r.changed, k)
}

func (s *slot) store(r Record, revision int64, exists bool) {
	if s.Stored, s.seen, s.Revision = r, revision, revision; !exists {
		s.Stored.By, s.Revision = "", 0
	}
}

func (r *Records) dropUnsent(k Key, s *slot) {
	if r == r.g.Orders && !r.g.isConnected() && !bytes.Equal(s.Unsent.Value, s.Stored.Value) {
		r.g.Log.Warn("order given without etcd is dropped; another director has changed the same", "service", k.Topic, "order", k.Name)
	}
	s.Unsent = nil
}

func (r *Records) write(b *batch) {
	r.tidy()
	for k, s := range r.unsent {
		if b.isFull() {
			return
		}
		sent, w := s.Unsent, etcd.Write{Key: r.path(k)}
		if sent.Value != nil {
			w.Value = encode(storedRecord{sent.Value, sent.By, sent.TTL, max(0, time.Since(sent.At))})
		}
		if !s.forced {
			w.If = new(s.Revision)
		}
		b.add(w, func(done bool, revision int64) { r.written(k, s, sent, done, revision) })
	}
}

// written handles the answer to a write. One that has lost stays unsent until the watch brings the winner.
func (r *Records) written(k Key, s *slot, sent *Record, done bool, revision int64) {
	if !done {
		return
	}
	if revision > s.seen {
		s.store(*sent, revision, sent.Value != nil)
	}
	if s.Unsent == sent {
		s.Unsent = nil
	}
	r.save(k, s)
	r.changed = append(r.changed, k) // a later one of another director may have been hidden
}

// tidy deletes expired records, also for directors that have learned of them late.
func (r *Records) tidy() {
	if time.Since(r.tidied) < time.Second {
		return
	}
	r.tidied = time.Now()
	for k, s := range r.all() {
		if s.Unsent == nil && s.Stored.TTL != 0 && r.tidied.After(s.Stored.Expires()) {
			r.set(k, nil, 0, false)
		}
	}
	r.forgetDeleted(time.Hour)
}

func (r *Records) forgetDeleted(after time.Duration) {
	for k, s := range r.all() {
		if s.Unsent == nil && s.Revision == 0 && time.Since(s.since) >= after {
			if delete(r.topics[k.Topic], k.Name); len(r.topics[k.Topic]) == 0 {
				delete(r.topics, k.Topic)
			}
			r.g.Keeper.Keep(r.path(k), nil)
		}
	}
}
