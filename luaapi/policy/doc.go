// Package policy loads policy files. It turns them into declarations for the engine, and provides the Lua functions and
// objects that policies use.
//
// # Where to find things
//
// The table in globals.go has a row for each global name that a policy can use, which leads to its implementation.
//
// A loader (loader.go) runs a file and collects its declarations. It leaves checks, real servers, tracks and event
// handlers to a collector for each. A runtime (runtime.go) holds what the functions of the policy need afterwards.
//
// The files are grouped by name:
//
//	load*            the entry points [Load] and [Exec], require, and the errors of a load
//	globals*         the global names, their editor definitions, and names that are misspelt or undefined
//	hints*           warnings about a policy that loads
//	policy*          the result of a load: its settings, notifiers and problems, and its succession at a reload
//	runtime*         what the running policy needs: its Lua objects, the console, and simulation
//	virtual_server*  the declaration of a virtual server, its object, and the methods that add and remove servers
//	real_server*     the declaration of a real server, its object, and the methods that drain, resume and weigh it
//	check*           health checks: their declaration, their identity across reloads, groups and Lua checks
//	decider*         calls the policy function of a virtual server
//	events*          registers and calls event handlers
//	directors*       vrrp, announce, their tracked checks, share, and which director is in charge
//	window*          maintenance windows
//	follow*          data.follow, which rolls back the declarations of an invalid item (see internal/undo)
//	library*         loads the parts of LuaVS that are written in Lua, from luaapi/lib
//	remedy*          the type remedies, with the Go functions behind lib/remedy.lua
//
// A feature that needs only a callback.Env has a package of its own in luaapi/modules. The tests of checks, of the
// library and of running policies are in luaapi/tests.
//
// # Conventions
//
// A function with the signature of a lua.LGFunction implements a Lua function. It reads its arguments from the Lua
// stack, pushes its results, and returns their number. Its comment shows the call as Lua code writes it. L.RaiseError
// raises a Lua error and does not return.
//
// # Guarantees
//
// While a file loads, it can only make declarations. It cannot wait, start programs or change the kernel, so loading is
// quick and has no side effects. The commands check and plan, and every reload, depend on that. The functions of an
// active policy can do all of these things, each in a task of its own.
//
// Loading does not stop at the first error. [LoadErrors] lists all of them, each with its file, its line and advice.
//
// The VM lock (package vm) guards all Lua values, and vm.Wait releases it. A Go function therefore reads its Lua
// arguments before it waits, and creates Lua values only afterwards. The state of servers belongs to the engine, and
// Lua code sees immutable snapshots of it, which are called views.
package policy
