package reload

import "luavs/engine/config"

// A trackKey identifies a check that a vrrp tracks, in whichever file it is declared.
type trackKey struct {
	vrrp, name      string
	isWeightAdvised bool
}

func trackKeyOf(t config.Track) trackKey {
	return trackKey{vrrp: t.Of, name: t.Server.Name, isWeightAdvised: t.WeightAdvised}
}

// passOnTracks lets the tracks of new policies start from the state that they have in the active ones. The engine does
// that within one file; this covers a vrrp that moves to another.
func (s *Set) passOnTracks(d *draft) {
	states := map[trackKey]*config.TrackState{}
	for _, p := range s.active {
		for _, track := range p.Config().Tracks {
			states[trackKeyOf(track)] = track.State
		}
	}
	for _, p := range d.loaded {
		for _, track := range p.Config().Tracks {
			if previous := states[trackKeyOf(track)]; previous != nil {
				track.State.Set(previous.Get())
			}
		}
	}
}
