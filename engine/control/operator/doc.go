// Package operator interprets the command of an operator: which servers its names stand for, what it sets on them, and
// of what the operator is warned.
//
//	request.Submission ──▶ Command.Targets ──▶ a [Target] for each server, or an error that says what to type instead
//
// It changes nothing, and sees the policies only through a [Directory]. Package control carries a command out, and
// package forecast applies it to copies. Both use this package, so they cannot differ in what a command means.
package operator
