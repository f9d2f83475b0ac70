// Package stall detects that the process did not run for a while, or that the clock was set.
//
// Timeouts that passed meanwhile say nothing about servers. A [Detector] is shared by all loops, and any goroutine may
// use it. It only reports: what a stall means is for the caller to say.
package stall
