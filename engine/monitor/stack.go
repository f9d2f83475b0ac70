package monitor

// checkFrame is the size of a frame for which Go allocates 16 kB of stack. A Lua check that connects needs as much.
const checkFrame = 8 << 10

// growStack gives a new goroutine the stack for a check in one step. Go would double it several times during
// the check, and adjust all frames each time, which is about 6% of the cost of a Lua check.
//
//go:noinline
func growStack() {
	var frame [checkFrame]byte
	keep(frame[:])
}

// keep prevents the compiler from removing a variable.
//
//go:noinline
func keep([]byte) {}
