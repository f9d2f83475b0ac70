package tuning

import (
	"runtime"
	"runtime/debug"
	"testing"
	"time"
)

func TestPercentFor(t *testing.T) {
	const mb = 1 << 20
	for _, tt := range []struct {
		name          string
		live, garbage uint64
		share         int
		want          int
	}{
		{"before the first collection", 0, noLimit, 100, 100},
		{"up to the minimum", 4 * mb, noLimit, 100, 900},
		{"up to the minimum, whatever the share", 4 * mb, noLimit, 200, 900},
		{"half the minimum", minHeap / 2, noLimit, 100, 100},
		{"half the minimum, in a load", minHeap / 2, noLimit, 200, 200},
		{"at the minimum", minHeap, noLimit, 100, 100},
		{"far above the minimum", minHeap * 100, noLimit, 200, 33},
		{"what is asked for", 8 * mb, 4 * mb, 100, 50},
		{"what is asked for, above the minimum", minHeap * 3 / 2, minHeap * 3 / 4, 100, 50},
		{"hardly anything", 2 * mb, 1, 100, 50},
		{"room for a resync", 8 << 30, 1, 100, 33},
	} {
		if got := percentFor(tt.live, tt.garbage, tt.share); got != tt.want {
			t.Errorf("%s: got %d, want %d", tt.name, got, tt.want)
		}
	}
}

// The percentage follows the live heap, and is the one of before at the end.
func TestTheHeapIsTunedUntilTheEnd(t *testing.T) {
	t.Setenv("GOGC", "")
	before := debug.SetGCPercent(123)
	defer debug.SetGCPercent(before)
	var h heapTuner
	h.start()
	live := make([]byte, minHeap*2/5)
	settle := func(what string, more func(), ok func(percent int) bool) {
		t.Helper()
		for deadline := time.Now().Add(time.Minute); ; {
			runtime.GC()
			if more(); ok(percent(&h)) {
				return
			}
			if time.Now().After(deadline) {
				t.Fatalf("%s: %d percent", what, percent(&h))
			}
		}
	}
	settle("much garbage is made", func() { garbageOf = make([]byte, minHeap); garbageOf = nil }, func(p int) bool { return p >= usualShare && p < loadingShare })
	settle("ten minutes with little garbage", func() { h.age(10 * time.Minute); h.decide() }, func(p int) bool { return p <= usualShare/3 })
	done := h.loading()
	if got := percent(&h); got != loadingShare {
		t.Errorf("%d percent while a policy is loaded, want %d", got, loadingShare)
	}
	done()
	h.decide()
	if got := percent(&h); got != loadingShare {
		t.Errorf("%d percent just after it, want %d: it may be loaded again", got, loadingShare)
	}
	settle("long after it", func() { h.releaseMemory(time.Now().Add(2 * releaseAfter)); h.age(10 * time.Minute); h.decide() }, func(p int) bool { return p <= usualShare/3 })
	h.stop()
	runtime.KeepAlive(live)
	if got := debug.SetGCPercent(100); got != 123 {
		t.Errorf("%d percent at the end, want the 123 of before", got)
	}
}

func TestASmallHeapCannotRunAway(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "")
	runtime.GC()
	h := heapTuner{limit: 1 << 40}
	h.start()
	during := debug.SetMemoryLimit(-1)
	h.stop()
	if after := debug.SetMemoryLimit(-1); during > smallHeapLimit || after < 1<<39 {
		t.Errorf("limit %d with a small heap, %d afterwards", during, after)
	}
}

// age makes the last decision older.
func (h *heapTuner) age(d time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.at = h.at.Add(-d)
}

var garbageOf []byte // each assignment makes the last value garbage

// percent returns the current percentage without changing it.
func percent(h *heapTuner) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	p := debug.SetGCPercent(100)
	debug.SetGCPercent(p)
	return p
}

func TestMemoryIsReleasedAWhileAfterALoad(t *testing.T) {
	released := func() uint64 { return metric("/memory/classes/heap/released:bytes") }
	var h heapTuner
	garbageOf = make([]byte, 2*minHeap)
	clear(garbageOf)
	garbageOf = nil
	now := time.Now()
	done := h.loading()
	before := released()
	h.releaseMemory(now.Add(time.Hour))
	done()
	if h.releaseMemory(now.Add(releaseAfter / 2)); released() > before+minHeap {
		t.Error("memory was released at once")
	}
	if h.releaseMemory(now.Add(2 * releaseAfter)); released() < before+minHeap {
		t.Errorf("%d bytes are released, before the load there were %d", released(), before)
	}
}
