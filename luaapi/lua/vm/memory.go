package vm

import (
	"fmt"
	"runtime/metrics"
	"time"

	lua "github.com/yuin/gopher-lua"
)

// memory enforces the memory limit of a VM. Go does not count memory by owner, so all
// values of the VM are measured, but only after the whole process has allocated so much
// that the VM may have reached its limit, or after the VM has run so long that its tables
// may be full of dead keys. The VM lock guards all fields.
type memory struct {
	skip      int           // checks until allocations are read again
	measureAt uint64        // measure when the process has allocated this many bytes
	sweepAt   time.Duration // or when the VM has used this much CPU time
	full      error         // set once the VM exceeds its limit; it runs no code after that
	sample    [1]metrics.Sample
}

// allocationCheckEvery is how many checks of the clock pass between two reads of the
// allocated bytes, which take a third of a microsecond.
const allocationCheckEvery = 2

// Between two measurements, a VM may run for a time in proportion to its size, so that they add a few percent to its CPU
// time. Dead keys that slow the script down thereby hasten their own removal.
const (
	minSweepInterval     = 20 * time.Millisecond
	sweepIntervalPerByte = 50 * time.Nanosecond
)

// nearLimitPercent is how much of its memory a VM uses when it gets a hint.
const nearLimitPercent = 75

func (m *memory) allocated() uint64 {
	m.sample[0].Name = "/gc/heap/allocs:bytes"
	metrics.Read(m.sample[:])
	return m.sample[0].Value.Uint64()
}

// heapSize returns the size of the process's heap in bytes. Unlike
// [runtime.ReadMemStats] it does not stop other goroutines.
func heapSize() uint64 {
	sample := [1]metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	metrics.Read(sample[:])
	return sample[0].Value.Uint64()
}

// isMemoryDue reports whether the VM must be measured, or has exceeded its limit already.
func (v *VM) isMemoryDue() bool {
	m := &v.memory
	if m.full != nil {
		return true
	}
	m.skip--
	if m.skip > 0 {
		return false
	}
	m.skip = allocationCheckEvery
	return v.cpuTime() >= m.sweepAt || m.allocated() >= m.measureAt
}

// enforceMemoryLimit ends the task if a measurement is due and finds the VM over its limit. Measuring does not count
// towards the task's budget.
func (t *task) enforceMemoryLimit(L *lua.LState) {
	if t.budget.endReason == nil && t.vm.isMemoryDue() {
		Uncounted(L, func() { t.budget.endReason = t.vm.checkMemory(L) })
	}
}

// checkMemory measures the VM. It returns an error that names the running line of L if
// the VM exceeds its limit. The caller holds the VM lock.
func (v *VM) checkMemory(L *lua.LState) error {
	m := &v.memory
	if m.full != nil {
		return m.full
	}
	limit := v.Limits().Memory
	size, largest := v.takeReading()
	if size <= limit {
		return nil
	}
	m.full = overMemory(L, limit, largest)
	if v.opts.Full != nil {
		v.opts.Full(m.full)
	}
	return m.full
}

// takeReading measures the VM for [VM.Usage], and names its largest variables if it is near its limit. It leaves it to the
// next Lua code to enforce the limit, so that showing what a policy uses never stops one that runs no code.
func (v *VM) takeReading() (size int, largest string) {
	m := &v.memory
	limit := v.Limits().Memory
	found := v.measureMemory()
	size = found.bytes
	var hint string
	if size >= limit/100*nearLimitPercent {
		largest = v.largestVariables(found)
		hint = fmt.Sprintf("the policy uses %d%% of its %s of memory, and is restarted at that limit%s",
			int64(size)*100/int64(limit), megabytes(limit), largest)
	}
	v.publishReading(size, hint, v.describeFullLists(found))
	m.measureAt = m.allocated() + uint64(max(limit-size, limit/8))
	m.sweepAt = v.cpuTime() + max(minSweepInterval, time.Duration(size)*sweepIntervalPerByte)
	if size > limit {
		m.skip, m.measureAt = 0, 0
	}
	return size, largest
}

// overMemory returns the error for a script in L that exceeds the memory limit.
func overMemory(L *lua.LState, limit int, largest string) error {
	e := &Error{
		Message:   fmt.Sprintf("the policy uses more than %s of memory, which is its limit%s", megabytes(limit), largest),
		Traceback: traceback(L),
		cause:     ErrMemory,
	}
	e.locate()
	return e
}

// megabytes formats a size in MB or kB.
func megabytes(n int) string {
	if n >= 1<<20 && n%(1<<20) == 0 {
		return fmt.Sprintf("%d MB", n>>20)
	}
	return fmt.Sprintf("%d kB", n>>10)
}
