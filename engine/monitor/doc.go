// Package monitor runs the checks of a policy, and counts their results.
//
//	Assign ──▶ Monitor ──▶ Queue ──▶ limiter ──▶ run: poller or goroutine
//	              ▲                                       │
//	              │   next time                           ▼
//	              └───────────────── counted ◀── does it count? (stall, isolation)
//	                                    │
//	                                    ▼
//	                       Owner: Checked, IsolationChanged
//
// A [Monitor] is one check running against one address, for each server that shares it.
// A [Set] has those of one policy. It belongs to the policy's loop, which alone calls it, and is
// called back at once with each result. It does not know members, decisions or the kernel: the loop
// decides what a result means for a server.
//
// Where directors share their checks, a monitor votes with its health and goes by their verdict: see votes.go.
//
// A stall of the process or the isolation of the director takes no server down.
package monitor
