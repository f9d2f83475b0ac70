package vrrp

import (
	"testing"
	"time"
)

func TestHandlersRunAgainOnlyAfterASplit(t *testing.T) {
	s, first, second := settled(t, testSpec(3), 1)

	second.frozen = true
	s.pass(time.Minute)
	s.reboot(second)
	s.pass(10 * time.Second)
	s.expect(t, "the backup reboots", first, 0)

	first.fit.Unfit = "no"
	s.pass(10 * time.Second)
	s.expect(t, "a hand-over", second, 1)

	first.fit.Unfit = ""
	first.cut = true
	s.pass(10 * time.Second)
	s.reboot(first)
	first.cut = false
	s.pass(10 * time.Second)
	s.expect(t, "a split that ends with a reboot", second, 2)
}

func TestTheWorkingMasterStaysWhenAPortForwardsLate(t *testing.T) {
	for _, late := range []time.Duration{4 * time.Second, 30 * time.Second, 55 * time.Second} {
		s, first, second := settled(t, testSpec(3), 1)

		second.cut = true
		s.reboot(second)
		s.pass(late)
		second.cut = false
		s.pass(5 * time.Second)
		s.expect(t, late.String(), first, 2)
	}
}

func TestPreferredDirectorWaits(t *testing.T) {
	spec := testSpec(3)
	spec.Prefer = Preference{Director: host(3), After: time.Minute}
	s, first, preferred := settled(t, spec, 1)

	s.pass(54 * time.Second)
	s.expect(t, "before its time", first, 0)

	s.pass(3 * time.Second)
	s.expect(t, "after it", preferred, 1)
}

func TestPreferredDirectorWaitsAgainAfterItWasAway(t *testing.T) {
	for name, comeBack := range map[string]func(*simulation, *machine){
		"its link was down": func(s *simulation, m *machine) {
			m.stop("interface eth0 is down")
			m.start(s.now)
		},
		"it was frozen": func(*simulation, *machine) {},
	} {
		spec := testSpec(3)
		spec.Prefer = Preference{Director: host(2), After: time.Minute}
		s, preferred, other := settled(t, spec, 1)

		s.pass(2 * time.Minute)
		preferred.frozen = true
		s.pass(10 * time.Second)
		preferred.frozen = false
		comeBack(s, preferred.machines[0])
		s.pass(59 * time.Second)
		// The handler of the other director runs at its takeover, and again after the last word.
		s.expect(t, name+", before its time", other, 2)

		s.pass(3 * time.Second)
		s.expect(t, name+", after it", preferred, 1)
	}
}

func TestWeightsMoveTheAddressesOnlyToABetterDirector(t *testing.T) {
	s, first, second := settled(t, testSpec(3), 1)

	for _, step := range []struct {
		name          string
		first, second int
		master        *director
		handlers      int
	}{
		{"both fail", -20, -20, first, 0},
		{"the backup recovers", -20, 0, second, 1},
		{"both are healthy", 0, 0, second, 0},
		{"a positive weight", 2, 0, first, 1},
	} {
		first.fit = eligibility{Known: true, Weighted: true, Weight: step.first}
		second.fit = eligibility{Known: true, Weighted: true, Weight: step.second}
		s.pass(10 * time.Second)
		s.expect(t, step.name, step.master, step.handlers)
	}
}
