// Package work owns the functions of a policy that are running or pending. It lists them for operators, keeps handlers
// in order, and decides what a reload or a stop does to them.
//
// Each version of a policy has a [Registry]. Unless reload_grace is 0, the versions share one owner, which outlives them.
//
// What has started a function decides its fate. A [Run] is one call of a job, a handler or a remedy, together with all
// that it starts. It may finish after a reload, as far as grace.go allows. Everything else, such as set-up code, is
// cancelled at the reload.
// Whatever is cancelled, and whenever, is reported to the engine.
//
// Checks, sources and policy functions are not registered: the engine cancels them, and the next version repeats them.
//
// Reading the list never waits for Lua code.
package work
