package follow

import (
	"bytes"
	"encoding/json"
	"testing"
)

// byName declares a virtual server with the name of each item.
type byName struct{}

func (byName) Declare(name string, _ json.RawMessage) ([]string, error) { return []string{name}, nil }
func (byName) Reset()                                                   {}

func TestSpacesAndTheOrderOfKeysAreNoChange(t *testing.T) {
	a, _ := Accept([]byte(`{"a": 1.0, "b": [2]}`), false)
	b, err := Accept([]byte(`{"b":[ 2 ],"a":1}`), false)
	if err != nil || !bytes.Equal(a, b) {
		t.Errorf("got %s and %s, %v", a, b, err)
	}
}

// A value that changed on its way through the state file would count as new after each restart.
func FuzzAcceptedValuesAreSavedUnchanged(f *testing.F) {
	for _, seed := range []string{`{"a": "<b>"}`, `[{"name": "a"}, {"name": 1}, "", null, 1e21]`, `[]`, `"\ud800"`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		accepted, err := Accept(text, true)
		if err != nil {
			return
		}
		v := Value{JSON: accepted}
		v.Items = v.Apply(byName{}, 0).Items
		saved, err := json.Marshal(Values{"v": v})
		var read Values
		if err != nil || json.Unmarshal(saved, &read) != nil || !read.Equal(Values{"v": v}) {
			t.Errorf("%s was saved as %s, %v", accepted, saved, err)
		}
	})
}
