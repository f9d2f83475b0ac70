// Package monitor runs the health checks of a policy, and turns their results into an up or down state.
//
//	Assign ──▶ Monitor ──▶ Queue ──▶ limiter ──▶ run: poller or goroutine
//	              ▲                                       │
//	              │   next time                           ▼
//	              └───────────────── counted ◀── does it count? (package evidence)
//	                                    │
//	                                    ▼
//	                       Owner: Checked, IsolationChanged
//
// A [Monitor] is one check of one address. Servers that declare the same check of the same address share a monitor,
// provided that the result depends on nothing but that address.
//
// A [Set] holds the monitors of one policy. It belongs to the policy's event loop, which is its only caller, and which
// it calls back synchronously with each result. The loop decides what a result means for a server and for the kernel.
//
// The policy's own code may have the last word on the response to a built-in check (evaluation.go).
//
// A check runs ahead of its schedule if an action needs a current result (confirm.go), or waits for its state (retry.go).
//
// Package evidence decides whether a result counts, from the facts that results.go gives it. They include two faults of
// the director, which is the machine that runs LuaVS: a stall of the process (timing.go), and the loss of its own
// network, called isolation (isolation.go).
//
// In a cluster, the directors divide the checks among themselves and vote on the results. A monitor then reports the
// verdict of the cluster instead of its own state (votes.go).
package monitor
