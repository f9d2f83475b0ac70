// Package checks tests real servers, in one file for each kind of check. HTTP, databases and programs have a package of
// their own: httpcheck, database and program.
//
// A [Check] runs once against one [Target] and returns a [Result]: pass, degraded, fail or unknown, with a [Cause] that
// code can act on and a reason for people.
//
// # What every check guarantees
//
// It returns soon after its context has ended, and leaves nothing behind: no connection, goroutine or process. It reads
// no more than its limits allow, whatever the server sends. Any number of goroutines may use it at once, because it
// holds its settings only, not the state of a run.
//
// There is one exception. An [HTTPCheck] with Reuse keeps connections between its runs, at most one to each server and
// each for at most [IdleLimit], until its method Close is called.
//
// # Unknown is not fail
//
// Fail means that the server did not respond as it should. Unknown means that the check could not test the server: no
// file descriptor was free, a program does not exist, a script has an error, or LuaVS shuts down. An unknown result
// changes nothing.
package checks
