package ipvstest

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"syscall"
	"testing"

	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// RejectingKernel rejects changes that give certain addresses a weight, and counts calls of Apply.
type RejectingKernel struct {
	*ipvs.Memory
	Not   []netip.AddrPort // the addresses that it rejects
	Asked int              // calls of Apply
}

// Apply applies the changes that it does not reject.
func (k *RejectingKernel) Apply(changes []ipvs.Change) []error {
	k.Asked++
	errs := make([]error, len(changes))
	for i, c := range changes {
		if c.Op != ipvs.DelDestination && c.Destination.Weight > 0 && slices.Contains(k.Not, c.Destination.Addr) {
			errs[i] = fmt.Errorf("%v: %w", c, syscall.ENOMEM)
		} else {
			errs[i] = errors.Join(k.Memory.Apply([]ipvs.Change{c})...)
		}
	}
	if errors.Join(errs...) == nil {
		return nil
	}
	return errs
}

// MustApply applies steps, and ends the test if the kernel rejects one.
func MustApply(t *testing.T, k plan.Kernel, steps []plan.Step) {
	t.Helper()
	for i, err := range k.Apply(plan.StepChanges(steps)) {
		if err != nil {
			t.Fatalf("%v: %v", steps[i], err)
		}
	}
}
