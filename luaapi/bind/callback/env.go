// Package callback has what a feature of the policy language needs of the policy that uses it: to declare and to report
// mistakes while the file loads, and to call the policy's functions afterwards.
//
// A feature that gets an [Env] keeps its own state, and cannot see that of the loader or of other features.
//
// An error that a function repeats is logged once.
package callback

import (
	"path/filepath"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/lua/vm"
)

// An Env is one policy, or one script, as its features see it.
type Env struct {
	*host.Host
	VM *vm.VM

	// DeclareJob adds a job to the policy, while it loads.
	DeclareJob func(model.Job)

	// DeclareHandler makes the failure of a handler outlast a reload. Call it while the policy loads.
	DeclareHandler func(Handler)

	// IsSetUp reports whether a function also handles both start and reload. It is nil until the policy has loaded.
	IsSetUp func(*lua.LFunction) bool

	// HandlesReload reports whether the user has a handler of reload, which may restart any work that a reload ends. It
	// is nil until the policy has loaded.
	HandlesReload func() bool

	// Note records a mistake while the policy loads. The path leads to a field in the table of the call at a position.
	Note func(at host.Position, path []string, format string, values ...any)

	// NoteAll records the mistakes of a table while the policy loads, and reports whether there are none.
	NoteAll func(at host.Position, f *args.Fields) bool

	// Hint records what is valid but probably not intended, while the policy loads. It ignores an empty text.
	Hint func(at host.Position, text string)

	// Failed is called, in any goroutine, when a function of the policy has a new error. It may be nil.
	Failed func(problem problem.Name, what string, err error)

	// Errors has the errors that the status shows.
	Errors ErrorLog
}

// PhaseName returns the name from which the policy's periodic jobs derive their phase. A simulation ignores the
// directory, so that a test has the same timing wherever it is run from.
func (e *Env) PhaseName() string {
	if e.Mocks != nil {
		return filepath.Base(e.Name)
	}
	return e.Name
}

// RequireLoading raises a Lua error unless the file is being loaded.
func (e *Env) RequireLoading(L *lua.LState, what string) {
	e.RequireDaemon(L, what)
	if !e.Loading.Load() {
		L.RaiseError("%s: can be called only while the policy loads", what)
	}
}

// ReportMisuse reports a wrong call: as a mistake while the policy loads, as a Lua error later.
func (e *Env) ReportMisuse(L *lua.LState, format string, values ...any) {
	if !e.Loading.Load() {
		L.RaiseError(format, values...)
	}
	e.Note(host.Here(L), nil, format, values...)
}
