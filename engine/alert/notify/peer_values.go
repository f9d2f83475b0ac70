package notify

import (
	"bytes"
	"encoding/json"
	"strings"
	"time"

	"luavs/engine/ha/cluster"
)

// peerValueTTL lets the values of a director or a notifier expire once it is gone for good.
const peerValueTTL = 30 * 24 * time.Hour

// peerValues holds one replicated value for each author, which is a notifier on one director. Only the author writes
// its value, so a partition causes no conflict. Other versions read the JSON form of T, so its keys never change.
type peerValues[T any] struct {
	group *cluster.Group

	// The key of a value is prefix with the name of its author appended. self is the name of this one.
	prefix cluster.Key
	self   string

	// values has the values by author, and texts the JSON from which they were parsed.
	values map[string]T
	texts  map[string][]byte
}

// read fetches the values, and reports whether any is new.
func (v *peerValues[T]) read() (hasChanged bool) {
	values, texts := map[string]T{}, map[string][]byte{}
	for _, name := range v.group.Values.Names(v.prefix.Topic) {
		author, hasPrefix := strings.CutPrefix(name, v.prefix.Name)
		record, _ := v.group.Values.Get(cluster.Key{Topic: v.prefix.Topic, Name: name})
		if !hasPrefix || record.Value == nil {
			continue
		}
		texts[author] = record.Value
		if bytes.Equal(record.Value, v.texts[author]) {
			values[author] = v.values[author]
			continue
		}
		// An unreadable value counts as empty, which at worst repeats a message.
		var value T
		_ = json.Unmarshal(record.Value, &value)
		values[author] = value
		hasChanged = true
	}
	v.values, v.texts = values, texts
	return hasChanged
}

func (v *peerValues[T]) own() T { return v.values[v.self] }

func (v *peerValues[T]) ownKey() cluster.Key {
	return cluster.Key{Topic: v.prefix.Topic, Name: v.prefix.Name + v.self}
}

// publish replaces the value of this director. Nothing is written unless it has changed, and an empty one is deleted.
func (v *peerValues[T]) publish(value T) {
	// Marshal cannot fail for strings, numbers and collections of them.
	text, _ := json.Marshal(value)
	lifetime := peerValueTTL
	if string(text) == "{}" {
		text, lifetime = nil, 0
	}
	if !bytes.Equal(text, v.texts[v.self]) {
		v.values[v.self], v.texts[v.self] = value, text
		v.group.Values.Put(v.ownKey(), text, lifetime)
	}
}

// renew writes the value of this director again once half of its lifetime has passed.
func (v *peerValues[T]) renew() {
	record, _ := v.group.Values.Get(v.ownKey())
	if record.Value != nil && time.Since(record.At) >= peerValueTTL/2 {
		v.group.Values.Put(v.ownKey(), record.Value, peerValueTTL)
	}
}
