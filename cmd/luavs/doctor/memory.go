package doctor

import (
	"cmp"
	"slices"
	"time"

	"luavs/engine/status"
)

// forgetAfter is how long a running daemon remembers what no virtual server needs. It outlasts a slow start.
const forgetAfter = 10 * time.Minute

// A Memory turns observations into a [Past].
type Memory struct {
	past         Past
	neededAt     map[need]time.Time // zero for what was saved, until the first observations
	missingSince map[need]time.Time
}

// NewMemory continues with the precedents of an earlier process.
func NewMemory(saved []status.Precedent) *Memory {
	m := &Memory{past: PastOf(saved), neededAt: map[need]time.Time{}, missingSince: map[need]time.Time{}}
	for n := range m.past {
		m.neededAt[n] = time.Time{}
	}
	return m
}

// Past returns what has worked. [Memory.Learn] changes the result.
func (m *Memory) Past() Past { return m.past }

// Learn takes in the observations of one examination, and reports whether they have changed the past.
func (m *Memory) Learn(observations []Observation, now time.Time) (changed bool) {
	if len(observations) == 0 {
		return false
	}
	missingSince := map[need]time.Time{}
	for _, s := range observations {
		m.neededAt[s.need] = now
		since := cmp.Or(m.missingSince[s.need], now)
		if s.presence == missing {
			missingSince[s.need] = since
		}
		// Counters lag, so only a client that surely came after the loss shows that nothing was lost.
		isNeedless := s.presence == missing && s.arrivedAfter.After(since)
		if s.presence == present || isNeedless {
			isNew := m.remember(s, isNeedless)
			changed = changed || isNew
		}
	}
	m.missingSince = missingSince
	forgot := m.forget(now)
	return changed || forgot
}

func (m *Memory) remember(s Observation, isNeedless bool) (isNew bool) {
	old, isKnown := m.past[s.need]
	m.past[s.need] = status.Precedent{Finding: s.need.finding, Subject: s.need.subject, Needless: isNeedless, VIPs: s.vips}
	return !isKnown || old.Needless != isNeedless || !slices.Equal(old.VIPs, s.vips)
}

func (m *Memory) forget(now time.Time) (forgot bool) {
	before := len(m.past)
	for n, at := range m.neededAt {
		switch {
		case at.IsZero():
			m.neededAt[n] = now
		case now.Sub(at) > forgetAfter:
			delete(m.neededAt, n)
			delete(m.past, n)
		}
	}
	return len(m.past) < before
}
