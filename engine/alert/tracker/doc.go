// Package tracker tracks the problems of a director (a load balancer host) over time. It determines when each one
// began, when it has lasted long enough to be reported, and when it is resolved.
//
// The engine regularly takes a [Survey] of what is wrong at that moment, and passes it to a [Tracker]. The tracker
// returns the changes, which go to the log, the event history and the event handlers of policies. It also publishes the
// list of open problems, which notifiers read.
//
// A brief problem is not reported at all, and neither a reload nor a restart reports a problem twice.
package tracker
