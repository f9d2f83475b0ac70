package tuning

import (
	"context"
	"sync"
)

// A Tuner adapts the process to its load. The zero value is ready for use, by
// any goroutine.
type Tuner struct {
	processors processorTuner
	heap       heapTuner
}

// Run tunes the process until ctx ends. Call it once, after the policies were
// loaded for the first time.
func (t *Tuner) Run(ctx context.Context) {
	var running sync.WaitGroup
	running.Go(func() { t.processors.run(ctx, cpuTime) })
	running.Go(func() { t.heap.run(ctx) })
	running.Wait()
}

// Busy gives the process all processors at once, so that long work holds up nothing else.
func (t *Tuner) Busy() { t.processors.useAll() }

// Loading prepares the process for a load of policies: it gets all processors at
// once, and more garbage may gather until the caller calls done.
func (t *Tuner) Loading() (done func()) {
	t.Busy()
	return t.heap.loading()
}
