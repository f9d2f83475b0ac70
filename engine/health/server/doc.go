// Package server computes the state and the weight of real servers.
//
//	results of checks and of the registry ─▶ raw health ─▶ hold-down ─▶ health ─▶ mark ─▶ state
//	configured weight ─▶ advice of checks ─▶ slow start ─▶ effective weight
//
// The raw health is what the server's health checks and its registry, such as Consul, say together. The health is the
// raw health, except that a hold-down keeps a flapping server down for longer. The state is the health, unless an admin
// state, which is a drain or a maintenance, overrides it.
//
// A [Server] is not safe for concurrent use. It belongs to the loop, the one goroutine that the engine runs for each
// policy. No method starts a timer, logs or sends an event: the loop does that, based on what the methods return.
// The package knows nothing of which servers are in rotation, and reads the kernel's table only for a view's counters.
package server
