package cluster

import (
	"encoding/json"
	"iter"
	"time"
)

// A Board is a topic of [Group.Values] in which directors tell each other what they do. An entry that only one director
// writes causes no conflict in a partition. Other versions read the JSON form of T, so its fields are
// never renamed. Encoding it must not fail. Any goroutine may use a board.
type Board[T any] struct {
	Group *Group
	Topic string

	// TTL is how long an entry lasts after it was last written.
	TTL time.Duration
}

// An Entry is a value on a [Board]. By and At are those of its [Record].
type Entry[T any] struct {
	Value T
	By    string
	At    time.Time
}

// Get returns the entry with a name. One that has expired or cannot be read does not exist, and is zero.
func (b Board[T]) Get(name string) (e Entry[T], exists bool) {
	record, _ := b.Group.Values.Get(Key{b.Topic, name})
	if err := json.Unmarshal(record.Value, &e.Value); err != nil {
		return Entry[T]{}, false
	}
	e.By, e.At = record.By, record.At
	return e, true
}

// All returns the entries that exist, sorted by name.
func (b Board[T]) All() iter.Seq2[string, Entry[T]] {
	return func(yield func(string, Entry[T]) bool) {
		for _, name := range b.Group.Values.Names(b.Topic) {
			e, exists := b.Get(name)
			if exists && !yield(name, e) {
				return
			}
		}
	}
}

// Put writes an entry, even an unchanged one, which renews it.
func (b Board[T]) Put(name string, value T) {
	b.Group.Values.Put(Key{b.Topic, name}, encode(value), b.TTL)
}

// DeleteFunc removes the entries whose names match.
func (b Board[T]) DeleteFunc(matches func(name string) bool) {
	for _, name := range b.Group.Values.Names(b.Topic) {
		key := Key{b.Topic, name}
		record, _ := b.Group.Values.Get(key)
		if record.Value != nil && matches(name) {
			b.Group.Values.Put(key, nil, 0)
		}
	}
}
