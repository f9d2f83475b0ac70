package vrrp

import (
	"fmt"
	"testing"
	"time"
)

// Adverts take so long here that two backups with the same deadline would both take over.
func TestOnlyOneOfSeveralBackupsTakesOver(t *testing.T) {
	lowest := func(s *simulation) *director { return s.directors[1] }
	highest := func(s *simulation) *director { return s.directors[len(s.directors)-1] }
	preferLowest := Preference{Director: host(3), After: time.Hour}
	for name, tt := range map[string]struct {
		event     func(*simulation)
		successor func(*simulation) *director
		prefer    Preference
	}{
		"the master yields":                    {event: masterYields, successor: highest},
		"the master stops":                     {event: masterStops, successor: highest},
		"the master dies":                      {event: masterDies, successor: highest},
		"the master stops, and none is fit":    {event: masterStopsWhileAllFail, successor: highest},
		"a tracked check of the master fails":  {event: masterLosesWeight, successor: highest},
		"one backup has better tracked checks": {event: masterYieldsWhileOnlyLowestPasses, successor: lowest},
		"one backup is preferred":              {event: masterYields, successor: lowest, prefer: preferLowest},
	} {
		for _, size := range []struct{ directors, networks int }{{3, 1}, {3, 2}, {4, 1}} {
			t.Run(fmt.Sprintf("%s %+v", name, size), func(t *testing.T) {
				spec := testSpec(3)
				spec.Prefer = tt.prefer
				s := withBackups(spec, size.directors, size.networks)

				tt.event(s)
				s.pass(10 * time.Second)

				expect(t, "handlers", s.handlers, size.networks)
				expect(t, "director of the last handler", s.lastMaster[0], tt.successor(s))
			})
		}
	}
}

// withBackups returns directors on a slow network, of which the first is master.
func withBackups(spec Spec, directors, networks int) *simulation {
	s := simulate(spec, directors, networks, 0)
	s.latency = 3 * centisecond
	for _, d := range s.directors[1:] {
		d.frozen = true
	}
	s.pass(5 * time.Second)
	for _, d := range s.directors[1:] {
		s.reboot(d)
	}
	s.pass(10 * time.Second)
	s.handlers = 0
	return s
}

func masterYields(s *simulation) { s.directors[0].fit.Unfit = "no" }

func masterDies(s *simulation) { s.directors[0].frozen = true }

func masterStops(s *simulation) {
	for _, m := range s.directors[0].machines {
		m.leave(s.now)
	}
}

func masterStopsWhileAllFail(s *simulation) {
	for _, d := range s.directors {
		d.fit.Failing = true
	}
	masterStops(s)
}

func masterLosesWeight(s *simulation) {
	for _, d := range s.directors {
		d.fit.Weighted = true
	}
	s.directors[0].fit.Weight = -20
}

func masterYieldsWhileOnlyLowestPasses(s *simulation) {
	for _, d := range s.directors {
		d.fit = eligibility{Known: true, Weighted: true, Impaired: true}
	}
	s.directors[1].fit = eligibility{Known: true, Weighted: true, Weight: 2}
	masterYields(s)
}

func TestAnImpairedBackupSitsOutARoundOnlyIfThereAreOthers(t *testing.T) {
	const turn = time.Second / 8
	for _, tt := range []struct {
		backups []byte
		want    time.Duration
	}{
		{nil, 0},
		{[]byte{lowerHost}, 2 * turn},
		{[]byte{lowerHost, higherHost}, 4 * turn},
	} {
		x := newBackup(t, 0)
		x.eligibility.Impaired = true
		for _, other := range tt.backups {
			x.hear(other, noPriority, time.Second)
		}

		got := x.turn(advert{from: host(9), every: time.Second})

		expect(t, fmt.Sprint("delay beside the backups ", tt.backups), got, tt.want)
	}
}
