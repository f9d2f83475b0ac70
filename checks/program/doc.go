// Package program runs programs: those that the checks of kind [Exec] consist of, and any other [Command] of a policy.
//
// No process outlives its run, no program gets the daemon's environment or ambient capabilities, and what it wrote
// before it ended is read to the last byte, up to a limit.
//
// A program inherits neither the daemon's terminal nor its open files.
package program
