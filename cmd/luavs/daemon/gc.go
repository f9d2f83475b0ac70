package daemon

import (
	"context"
	"io/fs"
	"math"
	"os"
	"path"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"strconv"
	"strings"
	"sync"
	"time"
)

// The garbage collector of the daemon gets a minimum heap, and the memory limit of its control group.
// The environment variables GOGC and GOMEMLIMIT come first: a setting that the operator made is never changed.
//
// The settings belong to the whole process.

// readLimitEvery is how often the memory limit of the control group is read.
const readLimitEvery = 5 * time.Second

// A GCTuner sets up the garbage collector. The zero value is ready for use.
type GCTuner struct{}

// Run keeps the minimum heap, follows the memory limit and returns unused memory until ctx ends. Call it once.
func (t *GCTuner) Run(ctx context.Context) {
	tuneCollector(ctx, memoryLimit(os.DirFS("/")), time.Tick(readLimitEvery))
}

// TuneCollectorForCommand gives a command the daemon's minimum heap, until the returned function is called. Loading and
// simulating policies makes much garbage and little live memory, so that saves a third of the time.
//
// Meanwhile it reads neither the clock nor a file, because both use the time zone, which a simulation sets.
func TuneCollectorForCommand() (stop func()) {
	limit := memoryLimit(os.DirFS("/"))
	ctx, cancel := context.WithCancel(context.Background())
	var tuning sync.WaitGroup
	tuning.Go(func() { tuneCollector(ctx, limit, nil) })
	return func() {
		cancel()
		tuning.Wait()
	}
}

// tuneCollector keeps the minimum heap within a memory limit in bytes until ctx ends. At each tick of readLimit, which may
// be nil, it reads the limit again and returns unused memory.
func tuneCollector(ctx context.Context, limit int64, readLimit <-chan time.Time) {
	if os.Getenv("GOGC") != "" {
		return
	}
	before := debug.SetGCPercent(usualPercent)
	defer debug.SetGCPercent(before)
	defer followMemoryLimit()
	collected := nextCollection()
	var trimmer trimmer
	for {
		keepMinHeap(limit)
		select {
		case <-ctx.Done():
			return
		case now := <-readLimit:
			limit = memoryLimit(os.DirFS("/"))
			trimmer.trim(now)
		case <-collected:
			collected = nextCollection()
		}
	}
}

const (
	// minHeap is how large the heap may grow before a collection, however little
	// of it is live. Go's own minimum is 4 MB; a policy that allocates as fast as
	// it can fills that at once, and the collections would delay the checks of
	// all other policies.
	minHeap = 40 << 20

	// smallHeapLimit holds while a small heap may grow to many times its size. If it
	// becomes large before the factor is set again, it would fill the machine.
	smallHeapLimit = 4 * minHeap

	// goMinHeap and usualPercent are Go's defaults. Go scales its minimum with the percentage.
	goMinHeap    = 4 << 20
	usualPercent = 100
)

// keepMinHeap lets the heap grow to minHeap before the next collection, within a memory limit in bytes.
// Go has no such setting, only a percentage of the live heap, so call it after each collection.
func keepMinHeap(limit int64) {
	percent := percentFor(metric("/gc/heap/live:bytes"))
	if percent > usualPercent {
		limit = min(limit, smallHeapLimit)
	}
	debug.SetGCPercent(percent)
	setMemoryLimit(limit)
}

// percentFor returns by how many percent a live heap of so many bytes may grow.
func percentFor(live uint64) int {
	toMinHeap := int(100*minHeap/max(live, goMinHeap)) - 100
	return max(usualPercent, toMinHeap)
}

// metric returns a metric of the Go runtime.
func metric(name string) uint64 {
	sample := []metrics.Sample{{Name: name}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// nextCollection returns a channel that is closed after the next collection, by the cleanup of an
// unreachable object. That is a pointer, because Go packs other small objects together.
func nextCollection() <-chan struct{} {
	collected := make(chan struct{})
	runtime.AddCleanup(new(*byte), func(c chan struct{}) { close(c) }, collected)
	return collected
}

// followMemoryLimit tells the garbage collector the memory limit of the process's control group, unless
// GOMEMLIMIT is set. A [GCTuner] repeats that, because the limit may change.
func followMemoryLimit() { setMemoryLimit(memoryLimit(os.DirFS("/"))) }

func setMemoryLimit(bytes int64) {
	if bytes > 0 && os.Getenv("GOMEMLIMIT") == "" {
		// The rest is for the program's code, and for what the kernel needs for its sockets.
		debug.SetMemoryLimit(bytes / 10 * 8)
	}
}

// memoryLimit returns the lowest limit of the control group and those above it, in bytes.
func memoryLimit(root fs.FS) int64 {
	lowest := int64(math.MaxInt64)
	groups, _ := fs.ReadFile(root, "proc/self/cgroup")
	for line := range strings.Lines(string(groups)) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		controller, group, _ := strings.Cut(rest, ":")
		files := map[string][]string{"": {"memory.max", "memory.high"}, "memory": {"memory.limit_in_bytes"}}[controller]
		for dir := path.Join("sys/fs/cgroup", controller, path.Clean("/"+group)); dir != "sys/fs" && files != nil; dir = path.Dir(dir) {
			for _, file := range files {
				text, _ := fs.ReadFile(root, path.Join(dir, file))
				if n, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil {
					lowest = min(lowest, n)
				}
			}
		}
	}
	return lowest
}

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
