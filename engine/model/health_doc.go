// Package health turns results of checks into a verdict, and says what a server has to go
// through before it is fully back.
//
//	health.go      rise and fall: when results change the verdict
//	hold_down.go   how long a flapping server stays down
//	slow_start.go  the part of its weight that a recovered server has
//	weight.go      the weight by the advice of checks
//
// All functions are pure: they get the time as an argument, and keep nothing. The package must
// not import another one of the engine, but feed for its Backoff.
package model
