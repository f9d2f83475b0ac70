package vrrp

import (
	"math/rand/v2"
	"testing"
	"time"
)

// A segment is three machines in virtual time.
type segment struct {
	now    time.Time
	all    [3]node
	learnt *node // where the neighbours send clients
	moves  int
}

type node struct {
	machine
	fit         fitness
	cut, frozen bool
	inbox       []advert
}

func (s *segment) pass(d time.Duration) {
	for end := s.now.Add(d); s.now.Before(end); s.now = s.now.Add(2 * centisecond) {
		for i := range s.all {
			if n := &s.all[i]; !n.frozen {
				s.step(n)
			}
		}
	}
}

func (s *segment) step(n *node) {
	n.wake(s.now)
	n.setFitness(s.now, n.fit)
	for _, a := range n.inbox {
		n.receive(s.now, a)
	}
	n.tick(s.now)
	if n.out.announce && n.holds && !n.cut && s.learnt != n {
		s.learnt = n
		s.moves++
	}
	for _, priority := range n.out.adverts {
		for i := range s.all {
			if to := &s.all[i]; to != n && !to.cut && !n.cut {
				to.inbox = append(to.inbox, advert{n.self, priority, n.every})
			}
		}
	}
	n.inbox, n.out = nil, actions{}
}

func (s *segment) disturb(r *rand.Rand) {
	for range 4 {
		switch n := &s.all[r.IntN(3)]; r.IntN(4) {
		case 0:
			n.cut = !n.cut
		case 1:
			n.frozen = !n.frozen
		case 2:
			n.fit.Unfit = []string{"", "no"}[r.IntN(2)]
		case 3:
			if n.greets { // otherwise only the announcement of each minute mends some cases
				n.start(s.now)
			}
		}
		s.pass(time.Duration(r.IntN(6000)) * time.Millisecond)
	}
	for i := range s.all {
		s.all[i].cut, s.all[i].frozen = false, false
	}
}

// Whatever has happened: there is one master, it is fit if any director is, the clients reach it, and it stays.
func TestDirectorsAgreeAfterAnyTrouble(t *testing.T) {
	for seed := range uint64(600) {
		s, spec := &segment{now: time.Unix(0, 0)}, testSpec(3)
		spec.Priority = []uint8{0, 0, 100}[seed%3]
		if seed%3 == 1 {
			spec.Prefer.Director = host(2)
		}
		for i := range s.all {
			s.all[i].rules, s.all[i].fit = spec.rules(host(byte(2+i))), fitness{Known: true}
			s.all[i].start(s.now)
		}
		s.disturb(rand.New(rand.NewPCG(seed, 1)))
		s.pass(8 * time.Second)
		s.moves = 0
		s.pass(10 * time.Second)
		for i := range s.all {
			n := &s.all[i]
			if s.learnt == nil || s.moves > 0 || n.holds != (n == s.learnt) || !n.unfit && (s.learnt.unfit || n.preferred && !n.holds) || n.greets && !n.hasPeer(s.now) {
				t.Fatalf("seed %d: %d moves; director %d has the clients: %v; holds: %v; %s", seed, s.moves, i, n == s.learnt, n.holds, n.reason)
			}
		}
	}
}

func TestPreferredDirectorWaits(t *testing.T) {
	s, spec := &segment{now: time.Unix(0, 0)}, testSpec(3)
	spec.Prefer = Preference{Director: host(2), After: time.Minute}
	for i := range s.all {
		s.all[i].rules, s.all[i].fit = spec.rules(host(byte(2+i))), fitness{Known: true}
		s.all[i].start(s.now)
	}
	preferred := &s.all[0]
	preferred.fit.Unfit = "no"
	s.pass(time.Minute)
	preferred.fit.Unfit = ""
	if s.pass(59 * time.Second); preferred.holds {
		t.Error("it did not wait")
	}
	if s.pass(3 * time.Second); !preferred.holds {
		t.Error("it did not take over")
	}
}
