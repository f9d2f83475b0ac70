// Package checklib reads the tables of check.tcp {...}, check.http {...} and the other kinds of checks, and the results
// of checks that are written in Lua.
//
// [Kinds] lists the kinds, and the reader of each one. Readers record each mistake in the [args.Fields] that they
// read, so that a user sees all mistakes at once.
package checklib
