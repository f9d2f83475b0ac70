// Package check holds what all kinds of checks have in common: the [Target] of a run, its [Result], the [Run] that
// notes how far it came, the faults that decide what a result blames, and the [Identity] by which a check is known
// after a reload.
//
// It opens no connection and starts nothing.
package check
