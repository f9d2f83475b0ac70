// Package luaapi loads policy files: it turns them into declarations for the engine,
// and provides the Lua functions and objects that policies use.
//
// # Where to find things
//
// globals.go has a row for each name that a policy can use, which leads to its code.
//
// A feature that needs only a script.Env has its own package and state, and cannot see the rest:
//
//   - internal/jobs: every, cron, after, file.watch, spawn, wait and sleep;
//   - internal/sources: the module source.
//
// What stays in this package shares two types. A loader (loader.go) has the declarations and mistakes while
// a file loads; a runtime (runtime.go) has what the policy's functions need afterwards.
//
//   - load.go: [Load] and [Exec]; require.go and library*.go: other Lua code;
//   - virtual_server.go, real_server.go, check*.go, window*.go, directors.go, track.go, notifiers.go: what a
//     policy declares; the files *_object.go and *_view.go are what its functions see later;
//   - follow*.go: data.follow, which rolls the loader back after an invalid item (see internal/undo);
//   - set_weight.go, drain.go, membership.go: what its functions change;
//   - decider.go: policy functions; events.go: on(...); remedy*.go, roll.go and assessment.go: the Go half of those;
//   - global_names.go, undefined_names.go: mistakes in names.
//
// Package checkspec has the fields of each kind of check, stdlib the modules http, json and so on, and ipvslib
// the module ipvs. The directory lib has what is written in Lua, and stubs the definitions for editors.
//
// # Guarantees
//
// While a file loads, it only declares. It cannot wait, start programs or change the
// kernel, so loading is quick and has no effects: the commands check and plan, and
// every reload, depend on that. Functions of an active policy can do all of this, each
// in a task of its own.
//
// Loading does not stop at the first mistake. [Mistakes] has all of them, each with its
// file, its line and a hint.
//
// The VM lock (package vm) guards all Lua values. A Go function here reads its Lua
// arguments before it waits, and creates Lua values only afterwards. The state of servers
// belongs to the engine; Lua code sees immutable views of it.
//
// # Imports
//
// It must not import luaapi/reload or anything in cmd. The packages below it must not
// import luaapi.
package luaapi
