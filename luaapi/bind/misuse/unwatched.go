package misuse

import (
	"context"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/host"
	"luavs/luaapi/lua/vm"
)

// This file notices when a policy function reads a value whose changes do not call that function again.

// UnwatchedReads records such values for one call of a policy function. The VM lock guards it.
type UnwatchedReads struct{ first string }

type readsKey struct{}

// RecordUnwatched returns the context for a call of a policy function.
func RecordUnwatched(ctx context.Context) (context.Context, *UnwatchedReads) {
	r := &UnwatchedReads{}
	return context.WithValue(ctx, readsKey{}, r), r
}

// NoteUnwatched records a read, unless it happens outside a policy function or in a built-in policy.
func NoteUnwatched(L *lua.LState, what string) {
	r, isRecorded := vm.Context(L).Value(readsKey{}).(*UnwatchedReads)
	if !isRecorded || r.first != "" {
		return
	}
	if code, _ := vm.Caller(L); code != nil && !strings.HasPrefix(code.SourceName, host.LibraryPrefix) {
		r.first = what
	}
}

// Hint returns advice for the author of the function, or "" if it has read no such value.
func (r *UnwatchedReads) Hint() string {
	if r.first == "" {
		return ""
	}
	return "the policy function reads " + r.first + ", whose changes do not call it again; " +
		`to follow them, set every, as in policy = { every = "5s", decide = f }`
}
