package daemon

import (
	"context"
	"os"
	"runtime/debug"
	"time"
)

// The files gc_*.go give the garbage collector of the daemon a minimum heap, and the memory limit of its control group.
// The environment variables GOGC and GOMEMLIMIT come first: a setting that the operator made is never changed.
//
// The settings belong to the whole process.

// readLimitEvery is how often the memory limit of the control group is read.
const readLimitEvery = 5 * time.Second

// A GCTuner sets up the garbage collector. The zero value is ready for use.
type GCTuner struct{}

// Run keeps the minimum heap, follows the memory limit and returns unused memory until ctx ends. Call it once.
func (t *GCTuner) Run(ctx context.Context) {
	if os.Getenv("GOGC") != "" {
		return
	}
	before := debug.SetGCPercent(usualPercent)
	defer debug.SetGCPercent(before)
	defer followMemoryLimit()
	readLimit := time.Tick(readLimitEvery)
	limit := memoryLimit(os.DirFS("/"))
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
