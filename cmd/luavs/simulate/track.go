package simulate

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/cmd/luavs/simulate/faults"
	"luavs/engine/config"
	"luavs/engine/ha/vrrp"
	"luavs/internal/clock/schedule"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/object"
)

// trackRules has what a test has said about tracked checks. The lock of the world guards it.
type trackRules struct {
	checks map[string][]string // the IDs of the checks, by the name of each track that was loaded
	said   []trackRule

	// evaluated has the names of the tracks in which a function evaluates the response to a check.
	evaluated []string
}

type trackRule struct {
	name string
	behaviour

	// only is nil if the rule is for all directors.
	only *director
}

// simulateTracks returns tracks whose checks ask the world.
func (p *process) simulateTracks(tracks []config.Track) []config.Track {
	tracks = slices.Clone(tracks)
	for i := range tracks {
		s := &tracks[i].Server
		s.Checks = slices.Clone(s.Checks)
		for i := range s.Checks {
			c := &s.Checks[i]
			p.locked(func() { p.tracks.checks[s.Name] = append(p.tracks.checks[s.Name], c.ID) })
			if c.Evaluator != nil {
				p.locked(func() { p.tracks.evaluated = appendNew(p.tracks.evaluated, s.Name) })
			}
			c.Jitter = 0
			tracked := &trackProbe{probe: probe{*c, p}}
			switch real := c.Probe.(type) {
			case checks.File:
				tracked.file, c.Schedule = &fileProbe{real, p.root}, schedule.Every(lookEvery)
			case checks.TTL: // it is polled, as if reports came at this interval
				c.Schedule = schedule.Every(lookEvery)
			}
			c.Probe = tracked
			c.Evaluator = p.simulateEvaluator(c.Evaluator)
		}
	}
	return tracks
}

// A trackProbe is a tracked check of the simulated director.
type trackProbe struct {
	probe
	file *fileProbe // nil for other kinds of checks
}

func (p *trackProbe) Check(ctx context.Context, t check.Target) check.Result {
	b, said := p.process.ofTracked(p.real.ID)
	switch {
	case p.file != nil && b.isHealthy():
		return p.file.Check(ctx, t)
	case said:
		return p.checkWith(ctx, t, b)
	}
	return p.probe.Check(ctx, t)
}

// ofTracked returns the last that the test has said about a track with a check.
func (d *director) ofTracked(id string) (b behaviour, said bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, r := range slices.Backward(d.tracks.said) {
		isMeant := r.only == nil || r.only == d
		if isMeant && slices.Contains(d.tracks.checks[r.name], id) {
			return r.behaviour, true
		}
	}
	return behaviour{}, false
}

// trackWith returns the name of a track that has a tracked check with a function.
func (w *world) trackWith(id string) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, name := range w.tracks.evaluated {
		if slices.Contains(w.tracks.checks[name], id) {
			return name
		}
	}
	return ""
}

// isNeedlessTrackMock reports whether a mock is for a track that works without one. Such a mock usually describes a
// failure, so a search for faults must not reuse it.
func (w *world) isNeedlessTrackMock(m faults.Mock) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return m.Kind == faults.Track && !slices.Contains(w.tracks.evaluated, m.Name)
}

// unknownTrack returns an error if no policy has had a track with a name.
func (w *world) unknownTrack(name string) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.tracks.checks[name] != nil {
		return nil
	}
	names := slices.Sorted(maps.Keys(w.tracks.checks))
	if len(names) == 0 {
		return fmt.Errorf("unknown track %q: the policy tracks nothing", name)
	}
	return fmt.Errorf(`unknown track %q%s; there are "%s"`, name, args.Hint(name, names), strings.Join(names, `", "`))
}

// noteUnusedTracks fails a test that named a track before t:load that no policy has.
func (t *test) noteUnusedTracks() {
	for _, r := range t.tracks.said {
		if err := t.unknownTrack(r.name); err != nil {
			t.fault("t:track: " + err.Error())
		}
	}
}

// simulatedTrack is what t:track returns: all tracks with a name.
type simulatedTrack struct {
	*test
	name string
}

func findTrack(L *lua.LState, t *test) int {
	name := object.ArgText(L, 2, "t:track")
	if t.policy != "" {
		raise(L, "t:track", t.unknownTrack(name))
	}
	L.Push(t.trackObjects.Object(L, simulatedTrack{t, name}))
	return 1
}

func trackClass() object.Class[simulatedTrack] {
	methods := map[string]func(*lua.LState, simulatedTrack) int{
		"answers": func(L *lua.LState, s simulatedTrack) int {
			reply := s.argReply(L, 2, "answers")
			s.recorder.noteTrack(s, reply, L.Get(2))
			return s.become("answers", behaviour{Reply: reply})
		},
		"fails": func(L *lua.LState, s simulatedTrack) int {
			return s.become("fails", argFailure(L))
		},
	}
	for name, reach := range map[string]check.Reach{"recovers": check.Answers, "hangs": check.Hangs, "refuses": check.Refuses} {
		methods[name] = func(_ *lua.LState, s simulatedTrack) int {
			return s.become(name, behaviour{Reply: check.Reply{Reach: reach}})
		}
	}
	return object.Class[simulatedTrack]{
		Name: "track", Methods: methods, Print: func(s simulatedTrack) string { return s.name },
		Fields: map[string]func(*lua.LState, simulatedTrack) lua.LValue{
			"state":  func(_ *lua.LState, s simulatedTrack) lua.LValue { return lua.LString(s.current().State.String()) },
			"reason": func(_ *lua.LState, s simulatedTrack) lua.LValue { return lua.LString(s.current().Reason) },
			"weight": func(_ *lua.LState, s simulatedTrack) lua.LValue { return lua.LNumber(s.current().Weight) },
		},
	}
}

func (s simulatedTrack) become(what string, b behaviour) int {
	s.add("test: track %s %s%s", s.name, what, s.where())
	s.locked(func() { s.tracks.said = append(s.tracks.said, trackRule{s.name, b, s.only}) })
	return 0
}

// current returns the track as the first vrrp or announce that has it sees it.
func (s simulatedTrack) current() vrrp.Tracked {
	policies := s.lb().policies()
	for _, path := range slices.Sorted(maps.Keys(policies)) {
		for _, t := range policies[path].Config().Tracks {
			if t.Server.Name == s.name {
				return t.State.Get()
			}
		}
	}
	return vrrp.Tracked{}
}
