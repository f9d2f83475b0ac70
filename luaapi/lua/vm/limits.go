package vm

import "time"

// Limits are the limits for the code of a VM.
type Limits struct {
	// Budget is how much processor time a task may use without waiting, and a hundredth of
	// the real time that it may take, even in a testing/synctest bubble. 0 means
	// DefaultBudget.
	Budget time.Duration

	// Tasks is the number of tasks that may exist at once. 0 means DefaultTasks.
	Tasks int

	// Memory is the approximate size of all values of the VM in bytes. 0 means
	// DefaultMemory.
	Memory int
}

// withDefaults returns l with the values of other for those that are zero.
func (l Limits) withDefaults(other Limits) Limits {
	if l.Budget <= 0 {
		l.Budget = other.Budget
	}
	if l.Tasks <= 0 {
		l.Tasks = other.Tasks
	}
	if l.Memory <= 0 {
		l.Memory = other.Memory
	}
	return l
}

// SetLimits changes the limits that are not zero. Running tasks keep their budget. The
// caller must hold the VM lock, unless nothing has run yet.
func (v *VM) SetLimits(l Limits) {
	v.memory.measureAt = 0 // the limit may be lower now
	v.mu.Lock()
	defer v.mu.Unlock()
	v.limits = l.withDefaults(v.limits)
}

// Limits returns the current limits.
func (v *VM) Limits() Limits {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.limits
}
