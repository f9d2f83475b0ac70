package control

import (
	"slices"
	"testing"
)

// expectWaiting checks which services wait for a step of the loop's cycle, and in which order.
func expectWaiting(t *testing.T, q *changeQueue, wanted step, want ...*service) {
	t.Helper()
	if got := slices.Collect(q.needing(wanted)); !slices.Equal(got, want) {
		t.Errorf("step %b: the waiting services are %v, want %v", wanted, got, want)
	}
	if got, wantAny := q.needs(wanted), len(want) > 0; got != wantAny {
		t.Errorf("step %b: needs = %v, want %v", wanted, got, wantAny)
	}
}

func TestAServiceWaitsOnceForEachStepOfItsChanges(t *testing.T) {
	var q changeQueue
	changedOnce, changedTwice := &service{}, &service{}

	q.add(changedOnce, progressChanged)
	q.add(changedTwice, inputChanged)
	q.add(changedTwice, rotationChanged)

	expectWaiting(t, &q, stepSave, changedOnce, changedTwice)
	expectWaiting(t, &q, stepReconcile, changedTwice)
	expectWaiting(t, &q, stepMembers)
}

func TestAFinishedStepLeavesTheOtherStepsPending(t *testing.T) {
	var q changeQueue
	s := &service{}
	q.add(s, rotationChanged)

	q.done(stepSave)

	expectWaiting(t, &q, stepSave)
	expectWaiting(t, &q, stepReconcile, s)
}

func TestAPendingDecisionDoesNotKeepAServiceInTheQueue(t *testing.T) {
	var q changeQueue
	s := &service{}
	q.add(s, inputChanged)

	q.done(stepSave | stepReconcile | stepView)

	if len(q.services) > 0 {
		t.Errorf("the queue has %d services, want none", len(q.services))
	}
	if !s.pending.has(stepDecide) {
		t.Error("the decision was dropped, want it to stay pending")
	}

	// The next change puts the service in the queue again.
	q.add(s, listingChanged)
	expectWaiting(t, &q, stepMembers, s)
}
