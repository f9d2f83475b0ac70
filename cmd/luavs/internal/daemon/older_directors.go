package daemon

import (
	"fmt"
	"slices"
	"strings"

	"luavs/engine/share"
)

// olderDirectorsWarning has a line for each director that ignores a command, because it predates the release that has
// introduced it. Such a director stores the command and reports that it is in sync, so nothing else tells the operator.
// The status is nil if this director shares nothing.
func olderDirectorsWarning(s *share.Status, command string, introduced share.Release) string {
	if s == nil {
		return ""
	}
	var lines []string
	for _, d := range s.OlderThan(introduced) {
		const format = "%s runs LuaVS %s, and ignores this %s until you upgrade it to %v or later"
		lines = append(lines, fmt.Sprintf(format, d.Name, d.Version, command, introduced))
	}
	slices.Sort(lines)
	return strings.Join(slices.Compact(lines), "\n")
}
