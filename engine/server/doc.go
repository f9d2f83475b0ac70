// Package server computes the state and the weight of real servers.
//
//	results of checks and of the registry ─▶ verdict ─▶ hold-down ─▶ health ─▶ mark ─▶ state
//	weight as configured ─▶ advice of checks ─▶ slow start ─▶ effective weight
//
// A [Server] belongs to the loop of its policy, which alone calls it. Each method takes the
// time as an argument, and none of them starts a timer, logs or sends an event: the loop does so
// by what they return. The package must not know members, decisions or the loop. Of the kernel it
// sees only the entry that a view takes its counters from.
package server
