package vrrp

import (
	"slices"
	"time"
)

// usualRepeats are the times after an announcement at which it is always repeated, in case it was lost.
var usualRepeats = []time.Duration{200 * time.Millisecond, time.Second, 5 * time.Second}

// A series is an announcement with its repetitions. It holds no schedule, so that a changed [GARP] applies immediately.
type series struct{ first, last time.Time }

// next returns when the neighbours are told again, and false if they are not.
func (s series) next(g GARP) (time.Time, bool) {
	var coming []time.Time
	for _, delay := range append([]time.Duration{g.Delay}, usualRepeats...) {
		if due := s.first.Add(delay); due.After(s.last) {
			coming = append(coming, due)
		}
	}
	if g.Refresh > 0 {
		coming = append(coming, s.last.Add(g.Refresh))
	}
	if len(coming) == 0 {
		return time.Time{}, false
	}
	return slices.MinFunc(coming, time.Time.Compare), true
}

// announce tells the neighbours now, and begins a new series.
func (m *machine) announce(now time.Time) {
	m.out.announce = true
	m.series = series{first: now, last: now}
}

// repeatAnnouncement tells the neighbours once, however many repetitions are due.
func (m *machine) repeatAnnouncement(now time.Time) {
	due, repeats := m.series.next(m.garp)
	if repeats && !now.Before(due) {
		m.out.announce = true
		m.series.last = now
	}
}
