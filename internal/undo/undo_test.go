package undo

import (
	"fmt"
	"testing"
)

func TestRollBackRestoresEachCheckpoint(t *testing.T) {
	var l Log
	n, m := 0, map[string]int{"a": 0}
	set := func(key string, value int) {
		Save(&l, &n)
		SaveEntry(&l, m, key)
		n, m[key] = value, value
	}
	first := l.Checkpoint()
	set("a", 1)
	second := l.Checkpoint()
	set("a", 2)
	set("b", 3)
	for _, c := range []struct {
		to   Checkpoint
		want string
	}{{second, "1 map[a:1]"}, {first, "0 map[a:0]"}} {
		l.RollBack(c.to)
		if got := fmt.Sprint(n, m); got != c.want {
			t.Errorf("checkpoint %d: got %s, want %s", c.to, got, c.want)
		}
	}
}

func TestAbortUndoesOnlyExternalChanges(t *testing.T) {
	var l Log
	undone := ""
	l.AddExternal(func() { undone += "a" })
	l.Checkpoint()
	l.Add(func() { undone += "b" })
	l.AddExternal(func() { undone += "c" })
	l.Abort()
	if undone != "ca" {
		t.Errorf("undone: %q, want %q", undone, "ca")
	}
}

func TestSavingIsFreeBeforeTheFirstCheckpointAndAfterTheLoad(t *testing.T) {
	var fresh, committed Log
	committed.Checkpoint()
	committed.Commit()
	n, m := 0, map[string]int{}
	for _, l := range []*Log{&fresh, &committed} {
		allocations := testing.AllocsPerRun(10, func() {
			Save(l, &n)
			SaveEntry(l, m, "a")
		})
		if allocations > 0 || len(l.steps) > 0 {
			t.Errorf("%v allocations and %d steps", allocations, len(l.steps))
		}
	}
}
