//go:build !mutate

package vrrp

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
)

var seeds = flag.Uint64("seeds", 600, "how many random histories each simulation tries")

// Whatever has happened: there is one master, it is fit if any director is, the clients reach it, its handler
// ran last, and it stays.
func TestDirectorsAgreeAfterAnyTrouble(t *testing.T) {
	for seed := range seedCount() {
		spec := testSpec(3)
		if seed%3 == 1 {
			spec.Prefer.Director = host(2)
		}
		directors := 2 + int(seed%2)
		networks := 1 + int(seed/6%2)
		s := simulate(spec, directors, networks, seed)

		s.disturb()
		s.pass(12 * time.Second)

		if err := s.checkAgreement(); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

// seedCount leaves nine tenths of the histories out of the quick tests.
func seedCount() uint64 {
	if testing.Short() {
		return *seeds / 10
	}
	return *seeds
}

// checkAgreement watches the directors for some seconds, and returns an error unless the right one stays master.
func (s *simulation) checkAgreement() error {
	s.moves = 0
	s.handlers = 0
	s.pass(6 * time.Second)
	if s.moves+s.handlers > 0 {
		return fmt.Errorf("got %d late moves and %d late handlers, want none", s.moves, s.handlers)
	}
	elected := s.master()
	if elected == nil {
		return fmt.Errorf("got %v, want one master that has the clients and ran its handler last", s.directors)
	}
	for _, d := range s.directors {
		m := d.machines[0]
		hasPrecedence := elected.fit.Unfit != "" || m.preferred
		if d != elected && !m.isUnfit() && hasPrecedence {
			return fmt.Errorf("got the master %v, want %v", elected, d)
		}
		if !m.hasPeer(s.now) {
			return fmt.Errorf("%v knows no peer, want one", d)
		}
	}
	return nil
}

// With a priority there are no greetings and one last word, so the guarantee ends at the election.
func TestDirectorsWithAPriorityElectOneMaster(t *testing.T) {
	spec := testSpec(3)
	spec.Priority = usualPriority
	for seed := range seedCount() / 2 {
		directors := 2 + int(seed%2)
		networks := 1 + int(seed/2%2)
		s := simulate(spec, directors, networks, seed)

		s.disturb()
		s.pass(12 * time.Second)

		if s.onlyHolder() == nil {
			t.Fatalf("seed %d: got %v, want all VIPs on one director", seed, s.directors)
		}
	}
}

// disturb causes some random faults at random intervals, and then repairs the network.
func (s *simulation) disturb() {
	faults := []func(*director){
		func(d *director) { d.cut = !d.cut },
		func(d *director) { d.frozen = !d.frozen },
		func(d *director) { d.fit.Unfit = pick(s.random, "", "no") },
		func(*director) { s.loss = s.random.Float64() },
		s.reboot,
		s.restart,
	}
	for range 6 {
		victim := pick(s.random, s.directors...)
		fault := pick(s.random, faults...)
		fault(victim)
		s.pass(time.Duration(s.random.IntN(6000)) * time.Millisecond)
	}

	s.loss = 0
	for _, d := range s.directors {
		d.cut = false
		d.frozen = false
	}
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }
