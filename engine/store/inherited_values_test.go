package store

import (
	"testing"
	"time"

	"luavs/engine/ha/cluster"
)

func TestInheritedValuesReplaceThoseOfAPolicy(t *testing.T) {
	s := open(t, t.TempDir())
	s.Values("old.lua").Set("kept", []byte(`1`), noExpiry)
	renamed := s.Values("new.lua")
	renamed.Set("stale", []byte(`2`), noExpiry)

	renamed.Inherit(s.Values("old.lua"))

	expectNames(t, renamed, "kept")
}

func TestStampsOrderValuesAndTheClockOrdersDeletions(t *testing.T) {
	set := cluster.Record{Value: []byte(`1`), Stamp: 5, At: time.Unix(20, 0)}
	tests := []struct {
		name         string
		newer, older cluster.Record
	}{
		{"a higher stamp that arrived earlier", cluster.Record{Value: []byte(`2`), Stamp: 6, At: time.Unix(10, 0)}, set},
		{"a deletion after a value", cluster.Record{At: time.Unix(30, 0)}, set},
		{"a value after a deletion", set, cluster.Record{At: time.Unix(10, 0)}},
	}
	for _, tt := range tests {
		if !isNewer(tt.newer, tt.older) || isNewer(tt.older, tt.newer) {
			t.Errorf("%s: want it to be the newer of the two", tt.name)
		}
	}
}
