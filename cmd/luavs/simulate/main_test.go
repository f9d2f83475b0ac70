package simulate

import (
	"runtime/debug"
	"testing"
)

// gcPercent saves a third of the CPU time. A search for faults starts many small engines, and the default would collect
// the garbage after every few of them.
const gcPercent = 800

func TestMain(m *testing.M) {
	debug.SetGCPercent(gcPercent)
	m.Run()
}
