package vrrp

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// A simulation runs the machines of several directors in virtual time.
type simulation struct {
	now       time.Time
	directors []*director
	random    *rand.Rand

	// Adverts are lost with the probability loss. The others are travelling for the latency, in the order of arrival.
	loss       float64
	latency    time.Duration
	travelling []delivery

	// learnt has, for each network, the director to which the neighbours send clients. moves counts its changes.
	learnt []*director
	moves  int

	// lastMaster has, for each network, the director whose handler for master ran last. handlers counts those runs.
	lastMaster []*director
	handlers   int
}

// A delivery is an advert on its way.
type delivery struct {
	advert
	to      *director
	network int
	arrives time.Time
}

// A director has a group of machines. Its slices have one element for each network.
type director struct {
	machines []*machine
	inboxes  [][]advert

	// notified is true if the policy has been told that the director is master.
	notified []bool
	fit      eligibility

	// A director that is cut off neither sends nor receives. One that is frozen does not run.
	cut, frozen bool
}

func (d *director) String() string {
	m := d.machines[0]
	return fmt.Sprintf("%v (holds: %v, %s)", m.self, m.holds, m.reason)
}

// simulate boots directors. On every second network, their addresses are in the opposite order.
func simulate(spec Spec, directors, networks int, seed uint64) *simulation {
	s := &simulation{
		now:        time.Unix(0, 0),
		random:     rand.New(rand.NewPCG(seed, 1)),
		learnt:     make([]*director, networks),
		lastMaster: make([]*director, networks),
	}
	for i := range directors {
		d := &director{fit: eligibility{Known: true}}
		for n := range networks {
			m := &machine{rules: spec.rules(host(byte(2 + i)))}
			if n%2 == 1 {
				m.self = host(byte(100 - i))
			}
			d.machines = append(d.machines, m)
		}
		s.directors = append(s.directors, d)
		s.reboot(d)
	}
	return s
}

// reboot starts a director with nothing but its saved state.
func (s *simulation) reboot(d *director) {
	for _, m := range d.machines {
		m.holds = false
	}
	s.restart(d)
}

// restart starts a director with its saved state, and with the VIPs that it held.
func (s *simulation) restart(d *director) {
	d.frozen = false
	d.inboxes = make([][]advert, len(d.machines))
	d.notified = make([]bool, len(d.machines))
	for _, m := range d.machines {
		old := *m
		*m = machine{rules: old.rules, mastership: pastMastership{open: old.mastership.open}}
		m.setEligibility(s.now, d.fit)
		m.start(s.now)
		if old.holds {
			lastAdvert := old.deadline.Add(-old.every)
			m.resume(s.now, s.now.Sub(lastAdvert))
		}
	}
}

// pass lets some time pass, in steps of 20 ms.
func (s *simulation) pass(span time.Duration) {
	for end := s.now.Add(span); s.now.Before(end); s.now = s.now.Add(2 * centisecond) {
		for _, d := range s.directors {
			s.deliver()
			if !d.frozen {
				s.step(d)
			}
		}
	}
}

func (s *simulation) deliver() {
	for len(s.travelling) > 0 && !s.travelling[0].arrives.After(s.now) {
		d := s.travelling[0]
		s.travelling = s.travelling[1:]
		d.to.inboxes[d.network] = append(d.to.inboxes[d.network], d.advert)
	}
}

func (s *simulation) step(d *director) {
	for n, m := range d.machines {
		m.setEligibility(s.now, d.fit)
		m.wake(s.now)
		for _, a := range d.inboxes[n] {
			m.receive(s.now, a)
		}
		d.inboxes[n] = nil
	}
	tickTogether(s.now, d.machines)
	for n := range d.machines {
		s.act(d, n)
	}
}

// act carries out the actions of a director's machine on one network.
func (s *simulation) act(d *director, network int) {
	m := d.machines[network]
	isAnnounced := m.out.announce && m.holds && !d.cut
	if isAnnounced && s.learnt[network] != d {
		s.learnt[network] = d
		s.moves++
	}

	owesEvent := !d.notified[network] || m.out.repeatMaster
	if m.role == master && owesEvent {
		d.notified[network] = true
		s.lastMaster[network] = d
		s.handlers++
	} else if !m.holds {
		d.notified[network] = false
	}

	for _, priority := range m.out.adverts {
		s.send(d, network, advert{from: m.self, priority: priority, every: m.every})
	}
	m.out = actions{}
}

func (s *simulation) send(from *director, network int, a advert) {
	for _, to := range s.directors {
		if to == from || to.cut || from.cut {
			continue
		}
		isLost := s.random.Float64() < s.loss
		if !isLost {
			s.travelling = append(s.travelling, delivery{a, to, network, s.now.Add(s.latency)})
		}
	}
}

// onlyHolder returns the director that holds all VIPs while no other holds any, or nil.
func (s *simulation) onlyHolder() *director {
	first := slices.IndexFunc(s.directors, func(d *director) bool { return d.machines[0].holds })
	if first < 0 {
		return nil
	}
	for i, d := range s.directors {
		for _, m := range d.machines {
			if m.holds != (i == first) {
				return nil
			}
		}
	}
	return s.directors[first]
}

// master returns the only holder if it has the clients and ran its handlers last, and nil otherwise. An ineligible one
// need not have run them last, because it may get another's last word only when it is eligible again.
func (s *simulation) master() *director {
	only := s.onlyHolder()
	if only == nil {
		return nil
	}
	for n := range only.machines {
		owesHandler := s.lastMaster[n] != only && only.fit.Unfit == ""
		if s.learnt[n] != only || owesHandler {
			return nil
		}
	}
	return only
}

// settled returns two directors, of which the one with the lower address is master.
func settled(t *testing.T, spec Spec, networks int) (s *simulation, first, second *director) {
	s = simulate(spec, 2, networks, 0)
	first, second = s.directors[0], s.directors[1]
	second.frozen = true
	s.pass(5 * time.Second)
	s.reboot(second)
	s.pass(5 * time.Second)
	s.expect(t, "at the start", first, networks)
	return s, first, second
}

// expect compares the master, and how often a handler for master has run since the last call.
func (s *simulation) expect(t *testing.T, when string, master *director, handlers int) {
	t.Helper()
	if got := s.master(); got != master {
		t.Errorf("%s: got the master %v, want %v", when, got, master)
	}
	expect(t, when+": handlers", s.handlers, handlers)
	s.handlers = 0
}
