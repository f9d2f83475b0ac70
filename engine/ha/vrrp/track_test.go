package vrrp

import (
	"fmt"
	"testing"

	"luavs/engine/model"
)

func TestTrackedChecksDecideFitnessAndPriority(t *testing.T) {
	withLoneDirector(t, func(t *testing.T, l *lone) {
		l.setTracked(Tracked{Name: "haproxy"})
		l.Declare([]Spec{l.spec("web", 7)})
		l.settle("web backup", "web master")
		for _, step := range []struct {
			tracked  Tracked
			fit      bool
			priority uint8
			events   []string
		}{
			{Tracked{State: model.StateUnknown}, false, 100, nil},
			{Tracked{State: model.StateDown, Name: "haproxy", Reason: "gone"}, false, 1, []string{"web unfit"}},
			{Tracked{State: model.StateUp}, true, 100, []string{"web fit"}},
			{Tracked{State: model.StateUnknown, Weight: 2}, false, 102, nil},
			{Tracked{State: model.StateUp, Weight: 200}, true, 254, nil},
			{Tracked{State: model.StateDown, Weight: 2}, true, 100, nil},
			{Tracked{State: model.StateUp, Weight: -20}, true, 100, nil},
			{Tracked{State: model.StateDown, Weight: -20}, true, 80, nil},
			{Tracked{State: model.StateDown, Weight: -200}, true, 2, nil},
		} {
			l.setTracked(step.tracked)
			l.settle(step.events...)

			got := l.StatusOf("web")
			expect(t, fmt.Sprintf("eligible with %+v", step.tracked), got.Fit, step.fit)
			expect(t, fmt.Sprintf("priority with %+v", step.tracked), got.Priority, step.priority)
			if step.priority == unfitPriority {
				expect(t, "reason", got.Unfit, "tracked check haproxy is down: gone")
			}
		}
	})
}

// strictGroup returns a group in which only "inner" tracks checks, and only the events of "outer" are recorded.
func (l *lone) strictGroup() []Spec {
	inner := l.spec("inner", 1)
	inner.Group = "nat"
	inner.StrictTrack = true
	inner.Notify = nil
	outer := l.spec("outer", 2)
	outer.Group = "nat"
	outer.Track = nil
	return []Spec{inner, outer}
}

func TestStrictTrackTakesTheAddressesFromTheLastDirectorAndItsGroup(t *testing.T) {
	withLoneDirector(t, func(t *testing.T, l *lone) {
		l.setTracked(Tracked{State: model.StateUp})
		l.Declare(l.strictGroup())
		l.settle("outer backup", "outer master")

		l.setTracked(Tracked{State: model.StateDown})
		l.settle("outer unfit", "outer backup")
		expect(t, "state", l.StatusOf("inner").State, Backup)
		expect(t, "priority if it were eligible", l.StatusOf("inner").FitPriority, usualPriority)

		l.setTracked(Tracked{State: model.StateUp})
		l.settle("outer fit", "outer master")
	})
}

func TestStrictTrackTakesNoAddressesBeforeTheFirstResult(t *testing.T) {
	withLoneDirector(t, func(t *testing.T, l *lone) {
		unknown := Tracked{State: model.StateUnknown}
		up := Tracked{State: model.StateUp}
		l.setTracked(unknown)
		l.Declare(l.strictGroup())
		l.settle("outer backup")

		// A check with a weight cannot bar the director, so it need not have a result.
		l.setTracked(up, Tracked{State: model.StateUnknown, Weight: 2})
		l.settle("outer master")

		// A reload that adds a check causes no failover.
		l.setTracked(up, unknown)
		l.settle()
	})
}

func TestOnlyANewFailureOfACheckWithAWeightIsAnEvent(t *testing.T) {
	old := Tracked{Name: "old", State: model.StateDown, Weight: 2}
	after := []Tracked{
		old,
		{Name: "new", State: model.StateDown, Weight: -2, Reason: "gone"},
		{Name: "unweighted", State: model.StateDown},
		{Name: "up", State: model.StateUp, Weight: 2},
	}

	got := newFailures([]Tracked{old}, after)

	expect(t, "failures", got, []string{"tracked check new is down: gone"})
}

func TestOnlyATrackedCheckThatCanHaveAWeightLetsAnIncompleteDirectorPreempt(t *testing.T) {
	for tracked, want := range map[Tracked]bool{{}: false, {Weight: -20}: true, {WeightAdvised: true}: true} {
		got := eligibility{Incomplete: true}.withTracked([]Tracked{tracked}, false)

		expect(t, fmt.Sprintf("preempts with %+v", tracked), got.allowsPreemption(advert{}, Steady), want)
	}
}
