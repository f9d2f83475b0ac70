package daemon

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"luavs/engine/share"
)

// A release is a version of LuaVS without its patch level, because a patch adds no commands.
type release struct{ major, minor int }

func (r release) String() string { return fmt.Sprintf("%d.%d.0", r.major, r.minor) }

// isNewerThan is false for a version that cannot be read, such as that of a peer that has never been heard.
func (r release) isNewerThan(version string) bool {
	var other release
	_, err := fmt.Sscanf(version, "%d.%d", &other.major, &other.minor)
	if err != nil {
		return false
	}
	return cmp.Or(cmp.Compare(r.major, other.major), cmp.Compare(r.minor, other.minor)) > 0
}

// olderDirectorsWarning has a line for each director that ignores a command, because it predates the release that has
// introduced it. Such a director stores the command and reports that it is in sync, so nothing else tells the operator.
// The status is nil if this director shares nothing.
func olderDirectorsWarning(s *share.Status, command string, introduced release) string {
	if s == nil {
		return ""
	}
	directors := slices.Clone(s.Directors)
	// A peer that is out of touch is not among the directors, but will probably return with the same version.
	for _, peer := range s.Peers {
		directors = append(directors, share.Director{Name: peer.Name, Version: peer.Version})
	}

	var lines []string
	for _, d := range directors {
		if d.Name != s.Name && introduced.isNewerThan(d.Version) {
			const format = "%s runs LuaVS %s, and ignores this %s until you upgrade it to %v or later"
			lines = append(lines, fmt.Sprintf(format, d.Name, d.Version, command, introduced))
		}
	}
	slices.Sort(lines)
	return strings.Join(slices.Compact(lines), "\n")
}
