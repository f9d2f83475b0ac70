package history

import (
	"slices"
	"testing"
	"time"
)

func TestAServerFlapsWhileItsOutagesFollowEachOtherClosely(t *testing.T) {
	now := time.Unix(100_000, 0)
	server := Subject{Service: "tcp 10.0.0.1:80", Addr: "192.168.0.1:80"}
	tests := []struct {
		name       string
		minutesAgo []time.Duration
		want       []Subject
	}{
		{"too few outages", []time.Duration{4, 3, 2, 1}, nil},
		{"the longest gaps", []time.Duration{25, 20, 15, 10, 5}, []Subject{server}},
		{"one gap too long", []time.Duration{10, 4, 3, 2, 1}, nil},
		{"calm since", []time.Duration{10, 9, 8, 7, 6}, nil},
		{"an earlier outage does not matter", []time.Duration{60, 5, 4, 3, 2, 1}, []Subject{server}},
	}
	for _, tt := range tests {
		var outages []Outage
		for _, minutes := range tt.minutesAgo {
			outages = append(outages, Outage{Since: now.Add(-minutes * time.Minute)})
		}
		j := Log{outages: map[string][]Outage{outageKey(server): outages}}

		if got := j.Flapping(now); !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.want)
		}
	}
}
