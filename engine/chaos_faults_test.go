package engine

import (
	"fmt"
	"syscall"

	"luavs/ipvs"
)

// This file makes the world of TestChaos the engine's kernel, which fails at random.

// faultRates are the probabilities, from 0 to 1, that reading the kernel's table or changing it fails.
type faultRates struct{ reads, changes float64 }

// Table implements [plan.Kernel]. A failed reading returns a part of the table with its error, as an interrupted
// netlink dump would.
func (w *world) Table(keys ...ipvs.ServiceKey) (ipvs.Table, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	table, err := w.Memory.Table(keys...)
	if err != nil {
		return nil, err
	}

	isFaulty := w.faultRand.Float64() < w.faults.reads
	if isFaulty {
		received := w.faultRand.IntN(len(table) + 1)
		return table[:received], fmt.Errorf("list services: %w", syscall.ENOBUFS)
	}
	return table, nil
}

// Apply implements [plan.Kernel].
func (w *world) Apply(changes []ipvs.Change) []error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.saved.expectOnDisk(w.T, changes)
	return ipvs.ApplyEach(changes, w.applyOne)
}

// applyOne makes a change. Half of the faults reject it, and the other half lose the reply after it was made.
func (w *world) applyOne(c ipvs.Change) error {
	isFaulty := w.faultRand.Float64() < w.faults.changes
	losesOnlyReply := w.faultRand.IntN(2) == 0
	if isFaulty && !losesOnlyReply {
		return fmt.Errorf("%v: %w", c, syscall.ENOBUFS)
	}

	errs := w.Memory.Apply([]ipvs.Change{c})
	if errs != nil {
		return errs[0]
	}
	if isFaulty {
		return fmt.Errorf("%v: %w", c, ipvs.ErrNoAnswer)
	}
	return nil
}
