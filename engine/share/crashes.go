package share

import (
	"context"
	"maps"
	"slices"

	"luavs/checks"
	"luavs/engine/share/etcd"
)

// A director writes a key below running/ when it joins, and deletes it when it stops cleanly. The key has no lease, so
// one without its director shows a crash or a lost connection, even to a director that joins later.

// A runList is the copy of those keys.
type runList struct {
	running   map[string]bool
	forgotten map[string]bool // an operator wants their keys deleted
}

func newRunList() runList { return runList{running: map[string]bool{}, forgotten: map[string]bool{}} }

func runningPath(name string) string { return "running/" + name }

// noteRunning records whether a key exists. Writes call it too, so that they are not repeated before the watch reports them.
func (r runList) noteRunning(name string, exists bool) {
	delete(r.forgotten, name)
	delete(r.running, name)
	hasLeft := r.running == nil
	if exists && !hasLeft && name == checks.OneLine(name) {
		r.running[name] = true
	}
}

func (g *Group) writeRunning(b *batch) {
	if !g.running[g.Name] {
		b.add(etcd.Write{Key: runningPath(g.Name), Value: encode(true)}, func(bool, int64) { g.noteRunning(g.Name, true) })
	}
	for name := range g.forgotten {
		b.add(etcd.Write{Key: runningPath(name)}, func(bool, int64) { g.noteRunning(name, false) })
	}
}

// markStopped tells the others that this director has stopped cleanly. If that fails, they report it as gone. Another
// director with the same name writes the key again.
func (g *Group) markStopped(ctx context.Context, store keys) {
	store.Write(ctx, []etcd.Write{{Key: runningPath(g.Name)}})
}

// missing returns the names of the directors that have left without stopping cleanly.
func (g *Group) missing() []string {
	if !g.isMember() {
		return nil
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(g.running)), func(name string) bool {
		_, isThere := g.directors[name]
		return isThere
	})
}

// ForgetDirector makes all directors stop waiting for one in [Status.Missing]. It reports whether the name is among those.
func (g *Group) ForgetDirector(name string) (wasMissing bool) {
	g.change(func() {
		wasMissing = slices.Contains(g.missing(), name)
		if wasMissing {
			g.forgotten[name] = true
		}
	})
	return wasMissing
}
