// Package drain takes destinations out of a service without cutting their connections.
//
//	                Start                     deadline, no connection left, down,
//	in rotation ────────────▶ Draining ───────── gone from the kernel ─────────▶ Ending
//	   ▲                         │                                                 │
//	   └──────────Cancel─────────┴─────────────────────────────────────────────────┤
//	                                                                               ▼
//	                                           drained ◀──Finish: the kernel has deleted it
//
// A destination that drains has weight 0 in the kernel: it keeps its connections and gets no new
// ones. When its last connection ends, [List.Observe] makes it Ending: the loop deletes it from
// the kernel, and [List.Finish] returns it as drained. A destination without anything
// to wait for is in no [List], unless it is taken out: then an operator waits for the end.
//
// A List belongs to the loop of its policy, which alone calls it. It must not know servers,
// decisions or events: a [Removal] says how a destination is removed.
//
// The connections of a healthy server are not cut before the deadline.
package drain
