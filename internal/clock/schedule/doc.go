// Package schedule says when things are due, and has what is due in order.
//
// A [Queue] belongs to one loop, which alone calls it: it has no goroutine, and fires only when [Queue.FireDue] is
// called. [Runs] spreads the runs of many checks over their interval.
package schedule
