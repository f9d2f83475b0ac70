package plan_test

import (
	"testing"

	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// stepsBetween returns the plan from one table to another, both in the notation of package tabletest.
func stepsBetween(actual, desired string) []plan.Step {
	return plan.Plan(ipvstest.Table(actual), ipvstest.Table(desired))
}

func TestWhichStepsAddOrRemoveCapacity(t *testing.T) {
	for _, tt := range []struct {
		name, actual, desired string
		wantAdds, wantRemoves bool
	}{
		{name: "a new service", desired: "1 rr:", wantAdds: true},
		{name: "a new server", actual: "1 rr:", desired: "1 rr: 1=1", wantAdds: true},
		{name: "a higher weight", actual: "1 rr: 1=1", desired: "1 rr: 1=2", wantAdds: true},
		{name: "a new server with weight 0", actual: "1 rr:", desired: "1 rr: 1=0"},
		{name: "another forwarding method", actual: "1 rr: 1=1", desired: "1 rr: 1=1d"},
		{name: "another scheduler", actual: "1 rr:", desired: "1 wrr:"},
		{name: "a lower weight", actual: "1 rr: 1=2", desired: "1 rr: 1=1", wantRemoves: true},
		{name: "a deleted server", actual: "1 rr: 1=1", desired: "1 rr:", wantRemoves: true},
		{name: "a deleted service", actual: "1 rr:", wantRemoves: true},
	} {
		steps := stepsBetween(tt.actual, tt.desired)
		rejected := plan.ApplyResult{Steps: steps, Errs: []error{errRejected}}

		if got := rejected.FailedAdditions()[ipvstest.VIP(1)]; got != tt.wantAdds {
			t.Errorf("%s: its rejection is a failed addition: %v, want %v", tt.name, got, tt.wantAdds)
		}
		if got := steps[0].RemovesCapacity(); got != tt.wantRemoves {
			t.Errorf("%s: it removes capacity: %v, want %v", tt.name, got, tt.wantRemoves)
		}
	}
}

func TestAStepOfACheckPathSaysSo(t *testing.T) {
	step := stepsBetween("1 rr:", "")[0]
	step.Path = true

	if got, want := step.String(), "- tcp 10.0.0.1:80, check path"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTheRemovalsOfAServiceAreSortedByAddress(t *testing.T) {
	// There are enough servers to make it unlikely that an arbitrary order is the right one.
	const servers = "1=1 2=1 3=1 4=1 5=1 6=1 7=1 8=1 9=1 10=1 11=1 12=1"

	steps := stepsBetween("1 rr: "+servers, "1 rr:")

	var removed []ipvs.Destination
	for _, step := range steps {
		removed = append(removed, step.Destination)
	}
	if got := ipvstest.MembersText(removed); got != servers {
		t.Errorf("got the order %q, want %q", got, servers)
	}
}
