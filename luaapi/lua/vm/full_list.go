package vm

import (
	"fmt"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

// maxListLength is the length up to which #, ipairs and indexing agree with each other.
const maxListLength = MaxArrayIndex - 1

// isFullList reports whether a table is a list that has grown beyond [maxListLength]. A queue that has left index 1
// and continues past the limit does not count: it has its own indexes, whereas t[#t + 1] gets no further.
func isFullList(t *lua.LTable) bool {
	length := len(internalsOf(t).array)
	if length < maxListLength {
		return false
	}
	has := func(i int) bool { return entryAt(t, i) != lua.LNil }
	isQueue := length == maxListLength && !has(1) && has(maxListLength+2)
	return has(maxListLength) && has(maxListLength+1) && !isQueue
}

// describeFullLists names the variables with the full lists that a meter has found. It returns "" if there are none.
func (v *VM) describeFullLists(found *memoryMeter) string {
	if found.fullLists == 0 {
		return ""
	}
	var places []string
	for _, h := range v.takeCensus(found) {
		if h.fullLists > 0 {
			places = append(places, fmt.Sprintf(" in '%s' in %s", h.name, h.file))
		}
	}
	slices.Sort(places)
	named := strings.Join(places[:min(len(places), maxNamed)], " and")
	return fmt.Sprintf("a list%s has more than %d entries", named, maxListLength)
}
