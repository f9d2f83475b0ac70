package config

import (
	"sync/atomic"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
)

// MaxTrackWeight is the most that a [Track] may add to a VRRP priority, or subtract from it.
const MaxTrackWeight = 253

// A Track is a health check of the director itself, like a track_script in keepalived. Its state influences whether
// the director holds a virtual IP.
type Track struct {
	// Of names the declaration of the virtual IP, as in "vrrp web". Together with the name of Server, it identifies
	// the track across reloads.
	Of string

	// Server stands for the director, so that the track is checked like a real server. All its checks have
	// [model.Check.Tracked] set.
	Server model.Server

	// Weight says how the track changes the director's priority; see [vrrp.Tracked].
	Weight int

	// Reverse makes the track down while its checks are up, and up while they are down.
	Reverse bool

	// WeightAdvised takes the weight from the result of the track's only check, such as a number read from a file.
	WeightAdvised bool

	// State is where the engine publishes the state of the track.
	State *TrackState
}

// A TrackState passes the state of a [Track] from the policy's loop to any other goroutine. It is up to date by the
// time that its [Config] is active, and stops changing once that is replaced. A track that is new to its policy starts
// from whatever state was set here before.
type TrackState struct {
	current atomic.Pointer[vrrp.Tracked]
}

// NewTrackState returns the state of a track that has no result yet.
func NewTrackState(name string, weight int) *TrackState {
	s := &TrackState{}
	s.Set(vrrp.Tracked{Name: name, Weight: weight})
	return s
}

// Get returns the state. It never blocks.
func (s *TrackState) Get() vrrp.Tracked { return *s.current.Load() }

// Set replaces the state.
func (s *TrackState) Set(t vrrp.Tracked) { s.current.Store(&t) }
