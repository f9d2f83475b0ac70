package stdlib

import (
	"context"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/store"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// valueStore is the module store. It keeps the policy's values as JSON; they survive a
// reload and a restart.
type valueStore struct {
	host   *host.Host
	values *store.Values
}

// newStore returns the module store.
func newStore(h *host.Host, L *lua.LState) *lua.LTable {
	s := &valueStore{h, h.Store.Values(h.Name)}
	return L.SetFuncs(L.CreateTable(0, 5), map[string]lua.LGFunction{
		"get":    s.get,
		"set":    misuse.Action(s.set),
		"delete": s.delete,
		"keys":   s.keys,
		"set_by": s.setBy,
	})
}

// get implements store.get(name [, default]).
func (s *valueStore) get(L *lua.LState) int {
	const what = "store.get"
	s.host.RequireDaemon(L, what)
	name := object.ArgText(L, 1, what)
	host.NoteStoreRead(vm.Context(L), host.StoreQuery{Name: name})
	text, there := s.values.Get(name)
	if !there {
		L.Push(L.Get(2))
		return 1
	}
	v, err := DecodeJSON(L, text)
	if err != nil {
		return host.ReturnError(L, err)
	}
	L.Push(v)
	return 1
}

// setBy implements store.set_by(name).
func (s *valueStore) setBy(L *lua.LState) int {
	const what = "store.set_by"
	s.host.RequireDaemon(L, what)
	if director, _ := s.values.Origin(object.ArgText(L, 1, what)); director != "" {
		L.Push(lua.LString(director))
	} else {
		L.Push(lua.LNil)
	}
	return 1
}

// set implements store.set(name, value [, { ttl = }]). As in a table, nil deletes.
func (s *valueStore) set(L *lua.LState) int {
	const what = "store.set"
	s.requireWritable(L, what)
	name, f := object.ArgText(L, 1, what), args.Optional(L, 3, what)
	ttl := f.Duration("ttl", 0, time.Second)
	f.Raise()
	if L.Get(2) == lua.LNil {
		s.remove(L, name)
		L.Push(lua.LTrue)
		return 1
	}
	before, _ := s.values.Get(name)
	text, err := EncodeJSON(L, L.Get(2))
	if err == nil {
		err = s.values.Set(name, []byte(text), expiry(ttl))
	}
	if err != nil {
		return misuse.Refuse(L, what, err)
	}
	work.NoteWrite(vm.Context(L), name, text != string(before))
	L.Push(lua.LTrue)
	return 1
}

// expiry returns when a value with a time to live expires; the zero time means never.
func expiry(ttl time.Duration) time.Time {
	if ttl == 0 {
		return time.Time{}
	}
	return time.Now().Add(ttl)
}

// delete implements store.delete(name).
func (s *valueStore) delete(L *lua.LState) int {
	const what = "store.delete"
	s.requireWritable(L, what)
	L.Push(lua.LBool(s.remove(L, object.ArgText(L, 1, what))))
	return 1
}

func (s *valueStore) remove(L *lua.LState, name string) (existed bool) {
	existed = s.values.Delete(name)
	work.NoteWrite(vm.Context(L), name, existed)
	return existed
}

// keys implements store.keys([prefix]).
func (s *valueStore) keys(L *lua.LState) int {
	const what = "store.keys"
	s.host.RequireDaemon(L, what)
	prefix := object.TextOr(L, 1, what, "")
	host.NoteStoreRead(vm.Context(L), host.StoreQuery{Name: prefix, IsPrefix: true})
	L.Push(object.TextList(L, s.values.VisibleNames(prefix)))
	return 1
}

// requireWritable raises a Lua error outside the daemon, while the policy loads, and once
// the policy has been replaced.
func (s *valueStore) requireWritable(L *lua.LState, what string) {
	s.host.RequireDaemon(L, what)
	s.host.RequireActive(L, what)
}

// storeSyncTimeout is the longest that a slow disk can delay a call.
const storeSyncTimeout = time.Second

// awaitOwnWrites waits until what the policy's jobs, handlers and tasks have stored is on the disk. It precedes each call
// that can change something outside LuaVS, so that a crash cannot keep the effect and lose the policy's record of it.
// Checks, sources and policy functions never wait here.
func awaitOwnWrites(L *lua.LState) {
	work.AwaitWrites(vm.Context(L), func() { awaitDisk(L) })
}

func awaitDisk(L *lua.LState) {
	store := host.Of(L).Store
	if !store.Lasts() {
		return
	}
	vm.Wait(L, func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, storeSyncTimeout)
		defer cancel()

		// The call goes ahead even if the write fails, which the store reports.
		store.Sync(ctx)
	})
}
