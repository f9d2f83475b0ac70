package daemon

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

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
