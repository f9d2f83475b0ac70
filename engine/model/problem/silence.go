package problem

import (
	"slices"

	"luavs/ipvs"
)

// A Silence lists the names of the problems and hints that an operator does not want reported for a virtual server.
type Silence []Name

// Covers reports whether s lists the name of p.
func (s Silence) Covers(p Problem) bool { return slices.Contains(s, p.Name) }

// Silences maps virtual servers to their [Silence]. Each is stored under both its name and its formatted key, because
// a problem may refer to it by either.
type Silences map[string]Silence

// Add stores the silence of a virtual server, unless it is empty.
func (s Silences) Add(name string, key ipvs.ServiceKey, silence Silence) {
	if len(silence) == 0 {
		return
	}
	s[name] = silence
	s[key.String()] = silence
}

// Covers reports whether any virtual server that p concerns has silenced it.
func (s Silences) Covers(p Problem) bool {
	isSilencedBy := func(service string) bool { return s[service].Covers(p) }
	return isSilencedBy(p.Service) || slices.ContainsFunc(p.Services, isSilencedBy)
}

// SilenceableNames returns the problem names that a [Silence] may list: those of findings, [PeerDiffers], and
// those of the problems of a virtual server and its real servers. [ServiceAffected] cannot be silenced, because it
// also decides whether the director is eligible to hold a virtual IP.
func SilenceableNames() []Name {
	names := append(FindingNames(), PeerDiffers)
	for _, kind := range serviceProblemKinds {
		if kind.Name != ServiceAffected {
			names = append(names, kind.Name)
		}
	}
	return names
}
