package httpcheck

import (
	"strings"
	"testing"
)

// The poller runs no other check while it parses, so a field must not be copied once for each of its lines.
func TestAFieldOfManyLinesIsJoinedInLinearTime(t *testing.T) {
	const lines = 1000
	header := "X: a\r\n" + strings.Repeat("\tb \r\n", lines) + "\r\n"
	data := []byte(header)

	var field []byte
	allocations := testing.AllocsPerRun(5, func() { field, _ = nextField(data) })

	expect(t, "field", string(field), "X: a"+strings.Repeat(" b", lines))
	expect(t, "data afterwards", string(data), header)
	if limit := lines / 10.0; allocations > limit {
		t.Errorf("%v allocations for %d lines, want at most %v", allocations, lines, limit)
	}
}
