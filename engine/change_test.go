package engine

import (
	"slices"
	"testing"
)

func TestAServiceWaitsOnceForEachStepOfItsChanges(t *testing.T) {
	var q changeQueue
	a, b := &service{}, &service{}
	expect := func(wanted step, want ...*service) {
		t.Helper()
		if got := slices.Collect(q.needing(wanted)); !slices.Equal(got, want) || q.needs(wanted) != (len(want) > 0) {
			t.Errorf("step %b: %d services wait, want %d", wanted, len(got), len(want))
		}
	}
	q.add(a, progressChanged)
	q.add(b, inputChanged)
	q.add(b, rotationChanged)
	expect(stepSave, a, b)
	expect(stepReconcile, b)
	expect(stepMembers)

	q.done(stepSave)
	expect(stepSave)
	expect(stepReconcile, b)

	q.done(stepReconcile | stepView)
	if len(q.services) > 0 || !b.pending.has(stepDecide) {
		t.Errorf("a decision must stay pending without keeping its service in the queue: %+v", b.pending)
	}
	q.add(b, listingChanged)
	expect(stepMembers, b)
}
