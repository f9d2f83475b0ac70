package share

import (
	"cmp"
	"fmt"
	"slices"
)

// A Release is a version of LuaVS without its patch level, because a patch adds no features.
type Release struct{ Major, Minor int }

func (r Release) String() string { return fmt.Sprintf("%d.%d.0", r.Major, r.Minor) }

// isNewerThan is false for a version that cannot be read, such as that of a peer that has never been heard.
func (r Release) isNewerThan(version string) bool {
	var other Release
	_, err := fmt.Sscanf(version, "%d.%d", &other.Major, &other.Minor)
	if err != nil {
		return false
	}
	return cmp.Or(cmp.Compare(r.Major, other.Major), cmp.Compare(r.Minor, other.Minor)) > 0
}

// OlderThan returns the other directors that predate a release. One may be listed twice.
func (s *Status) OlderThan(r Release) []Director {
	directors := slices.Clone(s.Directors)
	// A peer that is out of touch is not among the directors, but will probably return with the same version.
	for _, peer := range s.Peers {
		directors = append(directors, Director{Name: peer.Name, Version: peer.Version})
	}
	return slices.DeleteFunc(directors, func(d Director) bool { return d.Name == s.Name || !r.isNewerThan(d.Version) })
}
