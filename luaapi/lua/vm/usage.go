package vm

import (
	"context"
	"time"
)

// Usage is what a VM uses of its [Limits].
type Usage struct {
	// Memory is the approximate size of all values in bytes, when they were last measured.
	Memory int

	// MemoryHint is empty unless Memory is near its limit. It names the variables that hold the most.
	MemoryHint string

	// FullLists is empty unless a list had outgrown its limit at that measurement. It names the variables.
	FullLists string

	// CPU is the time for which tasks have run, without their waits.
	CPU time.Duration

	// Tasks counts the running and the waiting tasks.
	Tasks int
}

// Usage returns what the VM uses, without waiting for the VM lock. If Memory is out of date, it is measured in the
// background, for a later call.
func (v *VM) Usage() Usage {
	v.mu.Lock()
	defer v.mu.Unlock()
	r, cpu := &v.reading, v.cpuTime()
	if !v.closed && r.isStale(cpu) {
		r.isRefreshing = true
		go v.refreshReading()
	}
	return Usage{Memory: r.bytes, MemoryHint: r.hint, FullLists: r.fullLists, CPU: cpu, Tasks: len(v.tasks)}
}

func (v *VM) cpuTime() time.Duration { return time.Duration(v.cpu.Load()) }

func (v *VM) refreshReading() {
	v.lock.take(context.Background())
	defer v.lock.release()
	v.takeReading()
}

// A reading is the result of measuring the memory of a VM.
type reading struct {
	bytes        int
	hint         string
	fullLists    string
	at, cpu      time.Duration // the real time and the VM's CPU time when it was taken
	validFor     time.Duration
	isRefreshing bool
}

// A reading is valid for longer while the size is steady, and if it is expensive to take.
const (
	minValidity     = 2 * time.Second
	maxValidity     = time.Minute
	validityPerByte = 500 * time.Nanosecond
	steadyPercent   = 3
	steadyBytes     = 128 << 10
)

// isStale reports whether the reading has expired, and code has run since it was taken.
func (r *reading) isStale(cpu time.Duration) bool {
	return !r.isRefreshing && cpu != r.cpu && now()-r.at >= r.validFor
}

// isCloseTo reports whether a size hardly differs from that of the reading.
func (r *reading) isCloseTo(bytes int) bool {
	return max(bytes-r.bytes, r.bytes-bytes) <= max(steadyBytes, r.bytes/100*steadyPercent)
}

// publishReading makes a measurement the result of [VM.Usage].
func (v *VM) publishReading(bytes int, hint, fullLists string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	validFor := max(minValidity, time.Duration(bytes)*validityPerByte)
	if v.reading.isCloseTo(bytes) {
		validFor = max(validFor, 2*v.reading.validFor)
	}
	v.reading = reading{
		bytes: bytes, hint: hint, fullLists: fullLists,
		at: now(), cpu: v.cpuTime(), validFor: min(validFor, maxValidity),
	}
}
