// Package track keeps the state of the checks that a vrrp or announce tracks.
//
// The monitors of the policy run and count these checks like any other, and a [server.Server] combines
// those of one track. That server belongs to no service of the loop, so it has no events, marks or
// saved state, and appears in no status.
//
// The results of tracked checks are never shared with other directors.
package track

import (
	"context"
	"slices"
	"time"

	"luavs/engine/config"
	"luavs/engine/health/evidence"
	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/model"
)

// Set has the tracks of one policy. Only its loop calls it.
type Set struct {
	// Background runs work in a goroutine, and then the function that it returns in the loop.
	Background func(work func(ctx context.Context) (done func()))

	service  model.Service // of all tracks, which take turns with virtual servers when checks must wait
	all      []*Track
	byServer map[monitor.Server]*Track
}

// key identifies a track across reloads.
type key struct{ of, name string }

// keyOf uses the name of a track, unless that is only the position of one of its checks.
func keyOf(t *config.Track) key {
	for i := range t.Server.Checks {
		if history := monitor.HistoryKey(&t.Server.Checks[i]); history != "" {
			return key{t.Of, history}
		}
	}
	return key{t.Of, t.Server.Name}
}

// Declare replaces the tracks, and publishes their states. Call it while the monitors of a new config
// are assigned.
func (s *Set) Declare(decls []config.Track, monitors *monitor.Set, now time.Time) {
	before := s.predecessors(decls)
	s.service.Name = "track"
	s.all, s.byServer = nil, map[monitor.Server]*Track{}
	for i := range decls {
		t := newTrack(&decls[i], &s.service, before[i])
		t.server.Assign(monitors, now)
		if before[i] == nil {
			t.assumeState()
		}
		s.all, s.byServer[t.server] = append(s.all, t), t
	}
	for _, t := range s.all { // only now: a shared monitor may get its history from a later track
		t.publish(now)
		s.catchUp(t)
	}
}

// predecessors returns, for each declaration, the track that it continues or nil: the one with its
// names, or else one with the same checks that was renamed or moved to another vrrp.
func (s *Set) predecessors(decls []config.Track) []*Track {
	unclaimed := map[key]*Track{}
	for _, t := range s.all {
		unclaimed[keyOf(t.decl)] = t
	}
	found := make([]*Track, len(decls))
	for i := range decls {
		found[i] = unclaimed[keyOf(&decls[i])]
		delete(unclaimed, keyOf(&decls[i]))
	}
	for i := range decls {
		if found[i] != nil {
			continue
		}
		for _, t := range s.all {
			if unclaimed[keyOf(t.decl)] != nil && haveSameChecks(t.decl, &decls[i]) {
				found[i] = t
				delete(unclaimed, keyOf(t.decl))
				break
			}
		}
	}
	return found
}

func haveSameChecks(a, b *config.Track) bool {
	return slices.EqualFunc(a.Server.Checks, b.Server.Checks, func(a, b model.Check) bool { return a.ID == b.ID })
}

// All returns the tracks in the order of their declarations.
func (s *Set) All() []*Track { return s.all }

// Has reports whether a server stands for a track.
func (s *Set) Has(srv monitor.Server) bool { return s.byServer[srv] != nil }

// Checked updates a track after a new result of one of its checks.
func (s *Set) Checked(e monitor.Checked) {
	t := s.byServer[e.Server]
	t.publish(e.At)
	s.combine(t)
}

// combine calls the Combiner of a track in the background, if it has one and each check has a result.
func (s *Set) combine(t *Track) {
	if !t.server.StartCombiner() {
		return
	}
	view := t.server.View(nil)
	s.Background(func(ctx context.Context) func() {
		r := evidence.AsTracked(server.Combine(ctx, t.decl.Server.Combiner, view))
		return func() {
			if s.byServer[t.server] != t { // another config is active
				return
			}
			t.server.Combined(r, time.Now())
			t.publish(time.Now())
			s.catchUp(t)
		}
	})
}

// catchUp calls the Combiner of a track if it has missed results, because the next one may be hours away.
func (s *Set) catchUp(t *Track) {
	if t.server.CombineAgain() {
		s.combine(t)
	}
}
