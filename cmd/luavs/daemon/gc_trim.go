package daemon

import (
	"runtime/debug"
	"time"
)

const (
	// A collection is worth its time if it can free minSurplus bytes, and one part in surplusParts of the live heap.
	minSurplus   = 1 << 20
	surplusParts = 8

	// pausePerMB is the pause between two trims for each MB of live heap. A collection takes about a millisecond for each,
	// so trimming takes about a thousandth of a core.
	pausePerMB = time.Second
)

// A trimmer gives memory back while the daemon is calm. A large heap only helps while garbage arises quickly.
type trimmer struct {
	collections uint64 // at the last call of trim
	trimmedAt   time.Time
}

// A heapState says how many bytes were live at the last collection, and how many the heap holds now.
type heapState struct{ live, held, collections uint64 }

func readHeap() heapState {
	return heapState{
		live:        metric("/gc/heap/live:bytes"),
		held:        metric("/memory/classes/heap/objects:bytes") + metric("/memory/classes/heap/free:bytes"),
		collections: metric("/gc/cycles/total:gc-cycles"),
	}
}

// trim collects the garbage and returns the free memory, if that is due.
func (t *trimmer) trim(now time.Time) {
	if t.isDue(readHeap(), now) {
		debug.FreeOSMemory()
		t.trimmedAt = now
	}
	t.collections = readHeap().collections
}

// isDue is false if Go has collected by itself since the last call of trim, because the memory is then needed again soon.
func (t *trimmer) isDue(h heapState, now time.Time) bool {
	isCalm := h.collections == t.collections
	hasPaused := now.Sub(t.trimmedAt) >= time.Duration(h.live>>20)*pausePerMB
	return isCalm && hasPaused && h.held > h.live+max(minSurplus, h.live/surplusParts)
}
