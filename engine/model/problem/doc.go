// Package problem defines what needs an operator's attention. kinds.go has one row for each [Kind] of [Problem], with
// its severity, effect and advice.
//
// The part that detects a problem creates it, and engine/alert follows it over time and delivers it.
package problem
