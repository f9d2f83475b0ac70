package track

import (
	"cmp"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/ha/vrrp"
	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/model"
)

// A Track is a [config.Track] of the active config.
type Track struct {
	decl    *config.Track
	server  *server.Server
	failure string // why it is down; empty if it is not
}

// newTrack returns a track that continues an earlier one, which may be nil.
func newTrack(decl *config.Track, service *model.Service, before *Track) *Track {
	d := server.Declaration{Server: &decl.Server}
	if before != nil {
		before.server.Redeclare(service, d)
		return &Track{decl: decl, server: before.server, failure: before.failure}
	}
	t := &Track{decl: decl, server: server.New(service, d)}
	t.server.SetReady()
	return t
}

// Of returns a text such as "vrrp web".
func (t *Track) Of() string { return t.decl.Of }

// Name returns the name of the track.
func (t *Track) Name() string { return t.decl.Server.Name }

// Checks returns its monitors.
func (t *Track) Checks() []*monitor.Monitor { return t.server.Checks() }

// assumeState starts a track from the state that it had in another policy, if any. That of an advised
// weight is not the state of its check, and stays published until the first result instead.
func (t *Track) assumeState() {
	had := t.decl.State.Get()
	if t.decl.Reverse {
		had = reversed(had)
	}
	if had.State != model.StateUnknown && !t.decl.WeightAdvised {
		t.server.Assume(had.State, had.Reason)
	}
}

// publish makes the state of the checks visible to the vrrp.
func (t *Track) publish(now time.Time) {
	t.server.Update(model.AdminState{}, now)
	if t.decl.WeightAdvised && t.server.Health() == model.StateUnknown {
		return
	}
	t.updateFailure()
	state := vrrp.Tracked{Name: t.Name(), State: t.server.Health(), Reason: t.failure, Weight: t.decl.Weight}
	state.WeightAdvised = t.decl.WeightAdvised
	if t.decl.WeightAdvised && state.State == model.StateUp {
		state = withAdvice(state, t.Checks()[0])
	}
	if t.decl.Reverse {
		state = reversed(state)
	}
	t.decl.State.Set(state)
}

// reversed swaps up and down.
func reversed(t vrrp.Tracked) vrrp.Tracked {
	switch t.State {
	case model.StateUp:
		t.State, t.Reason = model.StateDown, "its check passes, and reverse is set"
	case model.StateDown:
		t.State, t.Reason = model.StateUp, ""
	}
	return t
}

// updateFailure keeps the reason of the last failure until the track is up again.
func (t *Track) updateFailure() {
	switch r := t.server.Result(); {
	case t.server.Health() != model.StateDown:
		t.failure = ""
	case r.Outcome == check.Fail:
		t.failure = r.Reason
	case r.Outcome == check.Unknown: // it has not run yet
		t.failure = cmp.Or(t.failure, r.Reason)
	default:
		t.failure = cmp.Or(t.failure, "has not passed often enough yet")
	}
}

// withAdvice returns the state of a track that is up, with the weight that its check advises. A negative
// weight applies only while a track is down, so that is its state then.
func withAdvice(state vrrp.Tracked, m *monitor.Monitor) vrrp.Tracked {
	add := m.Advice().Value
	if add < 0 {
		state.State, state.Reason = model.StateDown, m.Result().Reason
	}
	if add >= -config.MaxTrackWeight { // otherwise it has no weight, and makes the director ineligible
		state.Weight = min(add, config.MaxTrackWeight)
	}
	return state
}
