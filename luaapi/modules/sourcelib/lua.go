package sourcelib

import (
	"context"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/engine/pool/discovery"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
)

const scriptUsage = `source.lua { every = "30s", function() return { "192.168.0.1:80" } end }`

func readScript(env *callback.Env, f *args.Fields, s *spec) {
	s.readTiming(f, 30*time.Second, 10*time.Second)
	readScriptID(f, s)
	s.discovery.Lenient = true
	names := readNames(f)
	items := f.List()
	if f.Has("watch") {
		if len(items) > 0 || f.Has("every") {
			f.Mistake("watch", "runs all the time, so it takes neither every nor a second function")
		}
		watcher := &scriptWatcher{env, f.Func("watch"), names}
		if watcher.f != nil {
			env.VM.Hold(watcher, watcher.f)
			s.newSource = func() model.Source { return watcher }
		}
		return
	}
	if len(items) != 1 || items[0].Type() != lua.LTFunction {
		f.Mistake("", "want one function, as in %s", scriptUsage)
		return
	}
	env.VM.Hold(items[0], items[0])
	s.newSource = func() model.Source { return &scriptSource{env, items[0].(*lua.LFunction), names} }
}

// readScriptID reads the field id. Without it, a function is known only by its place, because it has no text to compare.
func readScriptID(f *args.Fields, s *spec) {
	id := f.String("id", "lua")
	if id == "" || id == model.OriginAdded || id == "declared" || id != textfmt.OneLine(id) {
		f.Mistake("id", `want a short name on one line, other than "added" and "declared", got %q`, id)
	}
	s.discovery.ID, s.discovery.ByPlace = id, !f.Has("id")
}

// IsScript reports whether a source runs Lua code, which reaches only the [host.Mocks] in a test.
func IsScript(s model.Source) bool {
	switch s.(type) {
	case *scriptSource, *scriptWatcher:
		return true
	}
	return false
}

// scriptSource calls a function of the policy for a list of servers.
type scriptSource struct {
	env   *callback.Env
	f     *lua.LFunction
	names discovery.Names
}

// TakesTurns tells the engine that waiting for other Lua code does not count towards the timeout.
func (s *scriptSource) TakesTurns() {}

// List implements [model.Source]. The function returns a list, or nil and a
// reason.
func (s *scriptSource) List(ctx context.Context) (listing model.Listing, err error) {
	var failure error
	var entries discovery.Entries
	err = s.env.Call(ctx, s.f, func(*lua.LState) []lua.LValue { return nil }, func(L *lua.LState, results []lua.LValue) (err error) {
		results = append(results, lua.LNil, lua.LNil)
		failure = callback.FailureOf(results[0], results[1])
		if failure != nil {
			return nil
		}
		entries, err = readEntries(L, results[0])
		return err
	})
	if failure != nil {
		return listing, failure
	}
	if err != nil {
		return listing, callback.WithCallPath(err)
	}
	entries.Names = s.names
	return entries.Resolve(ctx), nil
}
