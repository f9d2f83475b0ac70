// Package undo takes back what a policy has declared while it loads: all that an invalid item of data.follow has
// done, and what a load that fails has done outside the policy.
//
// The lists and values in the loader's draft are saved as a whole at each checkpoint. Code that changes anything
// else during a load calls [Save], [SaveEntry] or [Log.Add] first. TestWhatAGlobalDeclaresIsRolledBack in package
// luaapi finds what was forgotten.
//
// Nothing inside the policy is recorded before the first checkpoint, so a policy without items pays nothing.
package undo

import "slices"

// A Log has the steps that undo one load. The zero Log is ready to use. The VM lock guards it.
type Log struct {
	steps         []step
	hasCheckpoint bool
}

type step struct {
	undo       func() // it must not add steps
	isExternal bool
}

// A Checkpoint is a moment of a load.
type Checkpoint int

// Checkpoint returns the present moment. From the first call on, the log records changes inside the policy.
func (l *Log) Checkpoint() Checkpoint {
	l.hasCheckpoint = true
	return Checkpoint(len(l.steps))
}

// Add records how to undo a change inside the policy.
func (l *Log) Add(undo func()) {
	if l.hasCheckpoint {
		l.steps = append(l.steps, step{undo: undo})
	}
}

// AddExternal records how to undo a change of something that outlives the policy. Call it only while the policy loads.
func (l *Log) AddExternal(undo func()) {
	l.steps = append(l.steps, step{undo: undo, isExternal: true})
}

// Save records the value of a variable that is about to change. The copy is shallow, which is enough for a slice
// that only grows.
func Save[T any](l *Log, variable *T) {
	if !l.hasCheckpoint {
		return
	}
	former := *variable
	l.Add(func() { *variable = former })
}

// SaveEntry records an entry of a map that is about to be set or deleted.
func SaveEntry[K comparable, V any](l *Log, m map[K]V, key K) {
	if !l.hasCheckpoint {
		return
	}
	if former, exists := m[key]; exists {
		l.Add(func() { m[key] = former })
	} else {
		l.Add(func() { delete(m, key) })
	}
}

// RollBack undoes the changes since a checkpoint, the last one first.
func (l *Log) RollBack(to Checkpoint) {
	for _, s := range slices.Backward(l.steps[to:]) {
		s.undo()
	}
	l.steps = l.steps[:to]
}

// Commit ends a load that has succeeded.
func (l *Log) Commit() { *l = Log{} }

// Abort ends a load that has failed. It undoes the external changes; the others go with the policy.
func (l *Log) Abort() {
	for _, s := range slices.Backward(l.steps) {
		if s.isExternal {
			s.undo()
		}
	}
	*l = Log{}
}
