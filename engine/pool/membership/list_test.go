package membership

import (
	"slices"
	"testing"

	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
)

func TestAddingAServerReportsOnlyAChange(t *testing.T) {
	tests := []struct {
		name       string
		added      model.DynamicServer
		wantChange bool
		want       members
	}{
		{"the same", member(1, 1), false, members{member(1, 1)}},
		{"another weight", member(1, 2), true, members{member(1, 2)}},
		{"another address", member(2, 1), true, members{member(1, 1), member(2, 1)}},
	}
	for _, tt := range tests {
		l, _ := listOf(model.Discovery{})
		l.added = members{member(1, 1)}

		changed, err := l.Add(tt.added)

		if err != nil || changed != tt.wantChange || !slices.Equal(l.added, tt.want) {
			t.Errorf("%s: got %v, %v, %v, want %v, %v", tt.name, l.added, changed, err, tt.want, tt.wantChange)
		}
	}
}

func TestOnlyAnAddedServerIsFoundAndRemoved(t *testing.T) {
	for number, want := range map[int]bool{1: true, 2: false} {
		l := List{added: members{member(1, 1)}}

		_, found := l.Added(ipvstest.RIP(number))
		removed := l.Remove(ipvstest.RIP(number))

		if found != want || removed != want {
			t.Errorf("server %d: found = %v and removed = %v, want %v", number, found, removed, want)
		}
	}
}
