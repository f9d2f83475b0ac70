// Package follow has the values of data.follow, and decides which of their items take effect.
//
// A value is an input of a load, like a file: the running policy receives it, and the next load reads it. Values are
// immutable once passed on. The package runs no Lua.
//
// An invalid item neither blocks the others nor loses its last good version.
package follow

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

// maxSize is the size of the largest value, in bytes of JSON.
const maxSize = 4 << 20

// A Value is the state of one data.follow. It is saved as JSON with the last good version of its policy.
type Value struct {
	JSON     json.RawMessage `json:"value,omitempty"` // nil until the first one has arrived
	Items    map[string]Item `json:"items,omitempty"` // those in effect, by name; some may be of older values
	Received time.Time       `json:"-"`               // zero after a restart
}

// An Item is an element of a value, with the virtual servers that it has declared.
type Item struct {
	JSON     json.RawMessage `json:"value"`
	Services []string        `json:"services,omitempty"`
}

// Values are those of one policy, by name.
type Values map[string]Value

// With returns the values with a newly received one. The items in effect stay until a load replaces them.
func (vs Values) With(name string, text json.RawMessage, at time.Time) Values {
	next := Values{}
	maps.Copy(next, vs)
	next[name] = Value{JSON: text, Items: vs[name].Items, Received: at}
	return next
}

// Current reports whether a policy that has loaded with vs would read the same from latest.
func (vs Values) Current(latest Values) bool {
	for name, v := range vs {
		if !bytes.Equal(v.JSON, latest[name].JSON) {
			return false
		}
	}
	return true
}

// Equal reports whether two policies have the same values and the same items in effect.
func (vs Values) Equal(other Values) bool {
	return maps.EqualFunc(vs, other, func(a, b Value) bool {
		return bytes.Equal(a.JSON, b.JSON) && maps.EqualFunc(a.Items, b.Items, Item.equal)
	})
}

func (i Item) equal(other Item) bool {
	return bytes.Equal(i.JSON, other.JSON) && slices.Equal(i.Services, other.Services)
}

// Pending reports whether a value has not arrived yet. Until then, nobody knows which virtual servers the policy has.
func (vs Values) Pending() bool {
	for _, v := range vs {
		if v.JSON == nil {
			return true
		}
	}
	return false
}

// Accept checks a received value, and returns it in a form in which white space and the order of keys make no difference.
func Accept(text []byte, allowEmpty bool) (json.RawMessage, error) {
	if len(text) > maxSize {
		return nil, fmt.Errorf("the value is larger than %d bytes", maxSize)
	}
	var value any
	if err := json.Unmarshal(text, &value); err != nil {
		return nil, fmt.Errorf("the value is not JSON: %w", err)
	}
	size := 0
	switch v := value.(type) {
	case []any:
		size = len(v)
	case map[string]any:
		size = len(v)
	default:
		return nil, errors.New("the value is neither a list nor an object")
	}
	if size == 0 && !allowEmpty {
		return nil, errors.New("the value is empty; set allow_empty = true if that can be intended")
	}
	return json.Marshal(value)
}
