package tuning

import (
	"context"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"
)

const (
	// minHeap is how large the heap may grow before a collection, however little
	// of it is live. Go's own minimum is 4 MB; a policy that allocates as fast as
	// it can fills that at once, and the collections would delay the checks of
	// all other policies.
	minHeap = 40 << 20

	// smallHeapLimit holds while a small heap may grow to many times its size. If it
	// becomes large before the next decision, that factor would fill the machine.
	smallHeapLimit = 4 * minHeap

	// usualShare and loadingShare limit the garbage, in percent of the live heap.
	// The higher limit while policies are loaded saves a quarter of the time of a
	// reload of 2,000 services.
	usualShare, loadingShare = 100, 200

	// collectEvery is the time between collections when the process allocates
	// little, so that an idle daemon does not keep as much garbage as it has live
	// memory. Less than minGarbage is not worth a collection.
	collectEvery = 5 * time.Second
	minGarbage   = 1 << 20

	// releaseAfter is how long after the last load its memory is returned to the
	// system. People who edit a policy load it again soon, and fresh memory costs
	// a page fault for each page.
	releaseAfter = time.Minute

	// noLimit is garbage up to the limits above.
	noLimit = math.MaxUint64
)

// heapTuner sets how much garbage may gather before the next collection.
type heapTuner struct {
	mu      sync.Mutex
	active  bool
	loads   bool      // a policy is being loaded
	release time.Time // when the memory of the last load is returned; zero: it was
	limit   int64     // of the memory, in bytes
	before  int       // the percentage that Go had before

	at        time.Time // of the last decision
	allocated uint64    // bytes that the process had allocated by then
}

// run tunes until ctx ends.
func (h *heapTuner) run(ctx context.Context) {
	if os.Getenv("GOGC") != "" {
		return
	}
	h.readLimit()
	h.start()
	defer h.stop()
	again := time.NewTicker(collectEvery)
	defer again.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-again.C:
			h.readLimit()
			h.releaseMemory(now)
			h.decide()
		}
	}
}

func (h *heapTuner) start() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.active, h.release = true, time.Now() // the first load is over
	h.before = debug.SetGCPercent(usualShare)
	h.allow(noLimit)
	h.awaitCollection()
}

func (h *heapTuner) stop() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.active = false
	debug.SetGCPercent(h.before)
	setMemoryLimit(h.limit)
}

// loading allows more garbage until the caller calls done, and releaseAfter longer.
func (h *heapTuner) loading() (done func()) {
	h.setLoading(true)
	return func() { h.setLoading(false) }
}

func (h *heapTuner) setLoading(loads bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.loads, h.release = loads, time.Now().Add(releaseAfter)
	if h.active {
		h.allow(noLimit)
	}
}

// releaseMemory returns the unused memory of the last load to the system once it
// is due. Go alone would take most of a minute for that.
func (h *heapTuner) releaseMemory(now time.Time) {
	h.mu.Lock()
	due := !h.release.IsZero() && !h.loads && !now.Before(h.release)
	if due {
		h.release = time.Time{}
	}
	h.mu.Unlock()
	if due {
		debug.FreeOSMemory()
	}
}

// decide has the next collection run about collectEvery from now, if the process
// allocates as fast as it did since the last decision.
func (h *heapTuner) decide() {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case !h.active:
		return
	case h.mayLoad():
		h.allow(noLimit)
		return
	}
	fresh, passed := metric("/gc/heap/allocs:bytes")-h.allocated, time.Since(h.at)
	// A moment without allocations proves nothing, and on a busy machine the next decision may come late.
	if garbage := uint64(float64(fresh) * float64(collectEvery) / float64(max(passed, 1))); passed >= time.Second || fresh >= minGarbage {
		h.allow(garbage)
	}
}

// mayLoad reports whether a policy is being loaded or was loaded a short time ago.
func (h *heapTuner) mayLoad() bool { return h.loads || time.Now().Before(h.release) }

// allow has the next collection run after so many bytes of garbage, within the limits.
func (h *heapTuner) allow(garbage uint64) {
	share := usualShare
	if h.mayLoad() {
		share = loadingShare
	}
	h.at, h.allocated = time.Now(), metric("/gc/heap/allocs:bytes")
	percent, limit := percentFor(metric("/gc/heap/live:bytes"), garbage, share), h.limit
	if percent > share {
		limit = min(limit, smallHeapLimit)
	}
	debug.SetGCPercent(percent)
	setMemoryLimit(limit)
}

func (h *heapTuner) readLimit() {
	limit := memoryLimit(os.DirFS("/"))
	h.mu.Lock()
	defer h.mu.Unlock()
	h.limit = limit
}

// percentFor returns the garbage to allow in percent of the live heap: at least
// minGarbage, and at most share percent or what fills the heap up to minHeap. A
// large heap gets at most minHeap or a third, so that its peak stays near its rest.
// It is never less than a third: a resync makes a fifth at once, after quiet seconds.
func percentFor(live, garbage uint64, share int) int {
	if live == 0 {
		return share
	}
	most := max(min(live*uint64(share)/100, max(minHeap, live/3)), minHeap-min(live, minHeap))
	return int(100 * min(max(garbage, minGarbage, live/3), most) / live)
}

// metric returns a metric of the Go runtime. That of the live heap is from the end
// of the last collection.
func metric(name string) uint64 {
	sample := []metrics.Sample{{Name: name}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// awaitCollection decides again after each collection: a process that allocates
// much has many of them between two ticks. The cleanup of an unreachable object
// tells when one has run.
func (h *heapTuner) awaitCollection() {
	runtime.AddCleanup(new(*heapTuner), func(h *heapTuner) {
		h.decide()
		h.mu.Lock()
		defer h.mu.Unlock()
		if h.active {
			h.awaitCollection()
		}
	}, h)
}
