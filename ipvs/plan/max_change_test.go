package plan_test

import (
	"testing"
	"time"

	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs/plan"
)

func TestAPercentageIsRoundedDownButAllowsOneServer(t *testing.T) {
	for _, c := range []struct {
		limit      plan.MaxChange
		inRotation int
		want       int
	}{
		{plan.MaxChange{Servers: 2}, 10, 2},
		{plan.MaxChange{Servers: 2}, 1, 2},
		{plan.MaxChange{Percent: 30}, 10, 3},
		{plan.MaxChange{Percent: 30}, 9, 2},
		{plan.MaxChange{Percent: 30}, 3, 1},
		{plan.MaxChange{Percent: 30}, 1, 1},
		{plan.MaxChange{Percent: 0.1}, 2000, 2},
		{plan.MaxChange{Percent: 100}, 4, 4},
	} {
		if got := c.limit.Allowed(c.inRotation); got != c.want {
			t.Errorf("%+v of %d: got %d, want %d", c.limit, c.inRotation, got, c.want)
		}
	}
}

var twoPerMinute = plan.MaxChange{Servers: 2, Within: time.Minute}

// wishOf returns the wish to change the destinations of a service, in which no server is down or marked.
func wishOf(actual, desired string) plan.ChangeRequest {
	return plan.ChangeRequest{
		Applied:    entryOf("1 rr: " + actual),
		Actual:     entryOf("1 rr: " + actual),
		Desired:    entryOf("1 rr: " + desired),
		IsDown:     isAmong(""),
		IsTakenOut: isAmong(""),
	}
}

func TestMaxChangePostponesRemovalsBeyondTheLimit(t *testing.T) {
	const three, four = "1=1 2=1 3=1", "1=1 2=1 3=1 4=1"
	for name, tt := range map[string]struct {
		// before are the servers that were in rotation when the step began.
		before, actual, desired string
		down, marked            string
		want                    string
	}{
		"no server is removed":                  {before: three, actual: three, desired: three},
		"as many as the limit":                  {before: three, actual: three, desired: "3=1"},
		"one more than the limit":               {before: three, actual: three, want: "3=1"},
		"servers that are down leave first":     {before: three, actual: three, down: "2 3", want: "1=1"},
		"the others leave by address":           {before: four, actual: four, down: "3", want: "2=1 4=1"},
		"postponed servers are sorted":          {before: four, actual: four, down: "2 3 4", want: "1=1 4=1"},
		"marked servers do not count":           {before: four, actual: four, marked: "4", want: "3=1"},
		"weight 0 counts as removed":            {before: three, actual: three, desired: "1=0 2=0 3=0", want: "3=1"},
		"a lower weight does not":               {before: "1=9 2=9 3=9", actual: "1=9 2=9 3=9", desired: three},
		"earlier removals count":                {before: four, actual: "2=1 3=1 4=1", desired: "4=1", want: "3=1"},
		"a server that got weight 0 stays out":  {before: three, actual: "1=1 2=1 3=0", want: "2=1"},
		"a server that returned does not count": {before: four, actual: four, desired: "1=1 4=1"},
		"the limit was reached before":          {before: three, actual: "3=1", want: "3=1"},
		"servers with weight 0 do not count":    {before: "1=0 2=0 3=1", actual: "1=0 2=0 3=1"},
		"new servers do not make up for others": {before: three, actual: three, desired: "7=1 8=1 9=1", want: "3=1"},
		"a postponed server keeps its weight":   {before: three, actual: "1=1 2=1 3=5", want: "3=5"},
	} {
		now := time.Now()
		step := plan.ChangeStep{Since: now, Before: ipvstest.Members(tt.before)}
		wish := wishOf(tt.actual, tt.desired)
		wish.IsDown = isAmong(tt.down)
		wish.IsTakenOut = isAmong(tt.marked)

		step, _ = step.Next(twoPerMinute, wish, now)

		if got := ipvstest.MembersText(step.Postponed); got != tt.want {
			t.Errorf("%s: %q are postponed, want %q", name, got, tt.want)
		}
	}
}

func TestEachStepBeginsWithARemovalAndLastsForItsTime(t *testing.T) {
	const all, desired = "1=1 2=1 3=1 4=1 5=1", "5=0 6=1"
	start := time.Now()
	actual := all
	var step plan.ChangeStep

	for _, tt := range []struct {
		after         time.Duration
		desired, want string
	}{
		{0, all, all},
		{30 * time.Second, desired, "3=1 4=1 5=1 6=1"},
		{90*time.Second - 1, desired, "3=1 4=1 5=1 6=1"},
		{90 * time.Second, desired, "5=1 6=1"},
		{150 * time.Second, desired, desired},
	} {
		next, entry := step.Next(twoPerMinute, wishOf(actual, tt.desired), start.Add(tt.after))

		step = next
		actual = ipvstest.MembersText(plan.Destinations(entry))
		if actual != tt.want {
			t.Fatalf("after %v: the kernel gets %q, want %q", tt.after, actual, tt.want)
		}
	}
}

func TestAPercentageCountsOnlyServersInRotation(t *testing.T) {
	half := plan.MaxChange{Percent: 50, Within: time.Minute}

	step, _ := plan.ChangeStep{}.Next(half, wishOf("1=1 2=1 3=0 4=0", ""), time.Now())

	if got, want := ipvstest.MembersText(step.Postponed), "2=1"; got != want {
		t.Errorf("%q are postponed, want %q", got, want)
	}
}

func TestMaxChangeKeepsOnlyServersThatWeAppliedAndTheKernelStillHas(t *testing.T) {
	for name, change := range map[string]func(*plan.ChangeRequest){
		"the service is being deleted":     func(w *plan.ChangeRequest) { w.Desired = nil },
		"we have not applied anything yet": func(w *plan.ChangeRequest) { w.Applied = nil },
		"the kernel lacks the service":     func(w *plan.ChangeRequest) { w.Actual = nil },
		"another program deleted a server": func(w *plan.ChangeRequest) { w.Actual = entryOf("1 rr: 1=1 2=1") },
		"another program added a server":   func(w *plan.ChangeRequest) { w.Applied = entryOf("1 rr: 1=1 2=1") },
	} {
		wish := wishOf("1=1 2=1 3=1", "")
		change(&wish)

		_, got := plan.ChangeStep{}.Next(twoPerMinute, wish, time.Now())

		if got != wish.Desired {
			t.Errorf("%s: the kernel gets %+v, want %+v", name, got, wish.Desired)
		}
	}
}

func TestRoomIsTheLimitLessTheRemovalsOfTheStep(t *testing.T) {
	const inRotation = 3
	now := time.Now()
	before := ipvstest.Members("1=1 2=1 3=1")
	running := plan.ChangeStep{Since: now, Before: before}
	over := plan.ChangeStep{Since: now.Add(-time.Minute), Before: before, Postponed: ipvstest.Members("3=1")}

	for _, tt := range []struct {
		name            string
		step            plan.ChangeStep
		members, marked string
		want            int
	}{
		{"no step has begun", plan.ChangeStep{}, "1=1 2=1 3=1", "", 2},
		{"one server has left", running, "2=1 3=1", "", 1},
		{"a marked server has left", running, "2=1 3=1", "1", 2},
		{"two servers have left", running, "3=1", "", 0},
		{"a postponed server will leave in the next step", over, "", "", 1},
	} {
		got := tt.step.Room(twoPerMinute, ipvstest.Members(tt.members), isAmong(tt.marked), inRotation, now)

		if got != tt.want {
			t.Errorf("%s: got %d, want %d", tt.name, got, tt.want)
		}
	}
}
