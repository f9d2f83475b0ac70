// Package vm runs Lua code, with limits on time and memory and with safe libraries.
//
// A [VM] has one Lua state and all Lua threads of it. Lua is not safe for concurrent use, so everything that uses Lua
// holds the VM lock: [VM.Do] takes it, runs a function and releases it. A binding that waits calls [Wait], which
// releases the lock meanwhile. A check or an event handler is therefore a plain goroutine whose script reads from top
// to bottom, and thousands of them can wait at once. This also works inside pcall, iterators, metamethods, coroutines,
// and callbacks of sort and gsub.
//
// # Ownership
//
//   - The VM lock guards the Lua state, the idle threads and the random numbers.
//   - VM.mu guards the set of tasks, the last reading of the memory, and whether the VM is closed.
//   - Only the goroutine that holds the VM lock for a task uses the task's budget.
//
// # Guarantees
//
// A task that is cancelled or exceeds a limit gets an error that is raised again at each further Lua instruction, so a
// script cannot continue after it with pcall. Do runs in the goroutine of its caller and needs no other.
//
// pcall, xpcall and [Call] run their function on a separate Lua thread. An error in gopher-lua cuts all closures of its
// thread off from the local variables that they share with running functions; a separate thread limits this to
// functions that have ended.
//
// Package vm knows nothing of policies. It only carries their undo log, because its lock guards that.
package vm
