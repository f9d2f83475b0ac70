package proxy

import "sync/atomic"

// A fileBudget is the number of file descriptors that all workers together may still open for one purpose.
type fileBudget struct{ atomic.Int64 }

// take reserves n descriptors, and reports whether there were so many.
func (b *fileBudget) take(n int64) bool {
	if b.Add(-n) < 0 {
		b.giveBack(n)
		return false
	}
	return true
}

func (b *fileBudget) giveBack(n int64) { b.Add(n) }

// fileBudgets has the descriptors for TCP. Pipes have a share of their own, because they only save CPU time and must
// never make a client wait. Flows have another quarter, which leaves an eighth to the rest of the process.
type fileBudgets struct{ connections, pipes fileBudget }

// newFileBudgets takes five eighths of the descriptors that the process may open.
func newFileBudgets(files int64) *fileBudgets {
	b := &fileBudgets{}
	b.connections.Store(files * 3 / 5)
	b.pipes.Store(files / 40)
	return b
}
