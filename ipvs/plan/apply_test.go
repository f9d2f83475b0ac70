package plan_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"syscall"
	"testing"

	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

var errRejected = errors.New("rejected")

// kernelRejecting returns an empty kernel that refuses to give some servers, such as "1 3", a weight.
func kernelRejecting(servers string) *ipvstest.RejectingKernel {
	return &ipvstest.RejectingKernel{Memory: ipvs.NewMemory(), Not: ipvstest.Addrs(servers)}
}

func TestAResultHasOneErrorForEachStepOfAllBatches(t *testing.T) {
	kernel := kernelRejecting("2")
	var result plan.ApplyResult

	result.Apply(kernel, stepsBetween("", "1 rr: 1=1"))
	result.Apply(kernel, nil)
	result.Apply(kernel, stepsBetween("1 rr: 1=1", "1 rr: 1=1 2=1 3=1"))

	if kernel.Asked != 2 {
		t.Errorf("the kernel was called %d times, want 2, because one batch is empty", kernel.Asked)
	}
	if want := stepsBetween("", "1 rr: 1=1 2=1 3=1"); !slices.Equal(result.Steps, want) {
		t.Errorf("got the steps %v, want %v", result.Steps, want)
	}
	var failed []bool
	for _, err := range result.Errs {
		failed = append(failed, err != nil)
	}
	if want := []bool{false, false, true, false}; !slices.Equal(failed, want) {
		t.Errorf("the steps have failed: %v, want %v", failed, want)
	}
}

func TestOnlyAServiceWithARejectedStepIsPartlyApplied(t *testing.T) {
	var result plan.ApplyResult

	result.Apply(kernelRejecting("2"), stepsBetween("", "1 rr: 1=1 2=1 3=1\n2 rr: 4=1"))

	want := map[ipvs.ServiceKey][]plan.Step{ipvstest.VIP(1): stepsBetween("", "1 rr: 1=1 3=1")}
	if got := result.Partial(); !maps.EqualFunc(got, want, slices.Equal) {
		t.Errorf("got the accepted steps %v, want %v", got, want)
	}
	wantFailed := map[ipvs.ServiceKey]bool{ipvstest.VIP(1): true}
	if got := result.FailedAdditions(); !maps.Equal(got, wantFailed) {
		t.Errorf("got the failed additions %v, want %v", got, wantFailed)
	}
}

func TestStepsAreSelectedByPosition(t *testing.T) {
	result := plan.ApplyResult{Steps: stepsBetween("1 rr:", "1 rr: 0=1 1=1 2=1 3=1")}
	for servers, positions := range map[string][]int{
		"2=1":         {2},
		"1=1 2=1":     {1, 2},
		"0=1 2=1":     {0, 2},
		"0=1 1=1 3=1": {0, 1, 3},
	} {
		want := stepsBetween("1 rr:", "1 rr: "+servers)

		if got := result.StepsAt(positions); !slices.Equal(got, want) {
			t.Errorf("positions %v: got %v, want %v", positions, got, want)
		}
	}
}

func TestTheEntryAfterAPlanIsTheDesiredOne(t *testing.T) {
	for _, tt := range []struct{ name, actual, desired string }{
		{"nothing changes", "1 rr: 1=1", "1 rr: 1=1"},
		{"the service is created", "", "1 rr: 1=1 2=1"},
		{"the service is deleted", "1 rr: 1=1", ""},
		{"the scheduler changes", "1 rr: 1=1", "1 wrr: 1=1"},
		{"destinations are added, changed and deleted", "1 rr: 2=1 3=1 4=1", "1 rr: 1=1 2=5 4=1"},
	} {
		got := plan.EntryAfter(entryOf(tt.actual), stepsBetween(tt.actual, tt.desired))

		if !plan.SameSettings(got, entryOf(tt.desired)) {
			t.Errorf("%s: got %+v, want %q", tt.name, got, tt.desired)
		}
	}
}

func TestSomeErrorsLeaveTheKernelsStateUnknown(t *testing.T) {
	for cause, want := range map[error]bool{
		ipvs.ErrNoAnswer:    true,
		syscall.EOPNOTSUPP:  true,
		syscall.EINVAL:      false,
		ipvs.ErrNoService:   false,
		ipvs.ErrNoScheduler: false,
	} {
		if got := plan.IsInconclusive(fmt.Errorf("add: %w", cause)); got != want {
			t.Errorf("%v: got %v, want %v", cause, got, want)
		}
	}
}
