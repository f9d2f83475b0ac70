package host

import (
	"fmt"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

// A Position is a line of a policy's text. The zero position is none.
type Position struct {
	File string
	Line int // from 1
}

// String returns "policy.lua:12".
func (p Position) String() string { return fmt.Sprintf("%s:%d", p.File, p.Line) }

// In returns the line for a message about a file: "line 12", or with its file if
// that is another one.
func (p Position) In(file string) string {
	if p.File == file {
		return fmt.Sprintf("line %d", p.Line)
	}
	return fmt.Sprintf("line %d of %s", p.Line, p.File)
}

// LibraryPrefix begins the chunk names of the Lua code that is part of the
// program. Messages never point there.
const LibraryPrefix = "["

// Here returns the position from which Lua called the running Go function.
func Here(L *lua.LState) Position { return Outward(L, 0) }

// Outward returns a position in the chain of calls: that many Lua functions further out
// than [Here], or the next one after that in the policy's own text.
func Outward(L *lua.LState, functions int) Position {
	for level := 1; ; level++ { // level 0 is the Go function
		dbg, ok := L.GetStack(level)
		if !ok {
			return Position{}
		}
		if _, err := L.GetInfo("Sl", dbg, lua.LNil); err != nil || dbg.CurrentLine <= 0 {
			continue
		}
		functions--
		if functions >= 0 || strings.HasPrefix(dbg.Source, LibraryPrefix) {
			continue
		}
		return Position{File: dbg.Source, Line: dbg.CurrentLine}
	}
}

// WithPosition adds the position of a function to an error about its result. The
// library's functions have none that a user could look up.
func WithPosition(f *lua.LFunction, err error) error {
	if err == nil || f.IsG || strings.HasPrefix(f.Proto.SourceName, LibraryPrefix) {
		return err
	}
	return fmt.Errorf("%v: %w", Position{File: f.Proto.SourceName, Line: f.Proto.LineDefined}, err)
}

// A constructor such as notify.alertmanager is written in Lua on top of a Go function, in that case notify.webhook. The
// Go function reads the record, so that its messages can use the name that the policy has called.

const libraryCallSlot = "luavs.libcall"

// BeginLibraryCall records that the policy has called the constructor with the given name. The caller must defer end,
// because a Lua error leaves the constructor by a panic.
func BeginLibraryCall(L *lua.LState, name string) (end func()) {
	registry := L.G.Registry
	outer := registry.RawGetString(libraryCallSlot)
	registry.RawSetString(libraryCallSlot, lua.LString(name))
	return func() { registry.RawSetString(libraryCallSlot, outer) }
}

// CurrentLibraryCall returns the name of the constructor that is running, or an empty string if there is none.
func CurrentLibraryCall(L *lua.LState) string {
	return lua.LVAsString(L.G.Registry.RawGetString(libraryCallSlot))
}
