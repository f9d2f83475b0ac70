package object

import (
	"runtime"
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/undo"
)

func TestAMapKeepsOnlyTheObjectsInUse(t *testing.T) {
	const rounds, perRound = 20, 100
	var m IdentityMap[int]
	var log undo.Log
	held := m.Intern(&log, -1, &lua.LUserData{Value: "old"})
	for key := range rounds * perRound {
		m.Intern(&log, key, &lua.LUserData{})
		if key%perRound == 0 {
			runtime.GC()
		}
	}

	if got := m.Intern(&log, -1, &lua.LUserData{Value: "new"}); got != held || held.Value != "new" {
		t.Errorf("got %p with %v, want %p with the new value", got, got.Value, held)
	}
	if len(m.objects) > 3*perRound {
		t.Errorf("the map has %d entries for one object in use", len(m.objects))
	}
}
